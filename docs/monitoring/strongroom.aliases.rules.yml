# Only for alerts that select a control by its second id in hostcheck_check_status: see imagebuild help second-ids.
# With this rule, a query that counts or lists controls needs alias_of="".
groups:
  - name: strongroom-aliases
    rules:
      - record: hostcheck_check_status
        expr: hostcheck_check_alias_status
