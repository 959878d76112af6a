// Package config reads the configuration of a server, Vault's or OpenBao's, as the server itself reads it.
//
// What the servers do (Vault 1.21, OpenBao 2.6), and with it this package:
//
//   - A file is JSON if it starts with "{", whatever its name is, and HCL 1 otherwise. Both have the same parser module, github.com/hashicorp/hcl,
//     which knows no expressions: "${x}" and "%{x}" are text. A byte-order mark, UTF-16 and a comment in JSON are errors.
//   - Names are read in any letter case, except in the blocks storage, ha_storage, seal and service_registration, where a name in another case is ignored.
//     Unknown names cause a warning.
//   - A block can be written as listener "tcp" {…}, as nested JSON objects, or with a setting type = "tcp". backend, ha_backend, hsm and kms are old names of
//     storage, ha_storage and seal.
//   - Of a setting that a file has twice, the last value counts. Vault since 1.21 refuses such a file of HCL, unless an environment variable allows it.
//   - -config can be repeated, and names a file or a directory, of which the files *.hcl and *.json are read, without those of subdirectories and those that
//     editors leave behind.
//   - Of several files, listener, seal, user_lockout and audit blocks all count, and any other block replaces the one of an earlier file as a whole. Most booleans
//     are true if they are true in one file, lease durations are the longest ones, and every other setting is the one of the last file. The files of a directory
//     have no defined order: it is that of the file system.
//
// Where the order is unknown, [Merge] keeps all values of a setting, and a requirement must hold for each of them.
// [MergeInOrder] is for the -config arguments of a server, whose order is known.
package config
