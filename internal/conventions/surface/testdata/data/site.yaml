family: acme
parameters:
  - name: acme_banner
    type: string
    default: authorised use only
    pattern: "[a-z ]+"
    description: What a console shows.
controls:
  - id: acme-banner-shown
    title: The console of a ${server.name} node says whose it is
    severity: should           # must: a failure keeps the server down
    stage: boot                # when effective state is judged for the first time: image, boot, run, member
    refs: ["ACME-SEC 12.3"]    # where it comes from, in place of an item of the guide or beside it (guide: [E1])
    rationale: Our lawyers ask for it on every machine.
    fix: rebuild the image
    when: {platform: [vm, metal]}
    resources:
      - file: {path: /etc/issue, mode: "0644", uid: 0, gid: 0, content: "${acme_banner}\n"}
