waivers:
  - control: remote-login-absent
    reason: Operators need SSH until logs are shipped
    owner: platform team
    expires: 2027-06-30
