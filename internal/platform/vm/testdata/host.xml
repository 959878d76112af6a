<capabilities>
  <host><cpu><arch>x86_64</arch></cpu></host>
  <guest>
    <os_type>hvm</os_type>
    <arch name="x86_64"><machine>q35</machine><domain type="kvm"/></arch>
    <features><acpi default="on"/></features>
  </guest>
</capabilities>
