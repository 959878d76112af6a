waivers:
  - control: kernel-lockdown
    reason: the driver of the storage vendor is not signed yet, OPS-1234
    owner: storage team
    expires: 2027-01-31
