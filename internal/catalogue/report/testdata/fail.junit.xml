<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hostcheck stage boot" tests="6" failures="1" errors="1" skipped="3" time="0.012">
 <testsuite name="memory" tests="2" failures="1" errors="0" skipped="1" time="0" timestamp="2026-03-04T05:06:07" hostname="n">
  <properties>
   <property name="verdict" value="fail"></property>
   <property name="stage" value="boot"></property>
   <property name="node-id" value="n"></property>
   <property name="machine-id" value="m"></property>
   <property name="image-id" value="i"></property>
   <property name="image-version" value="7"></property>
   <property name="root-hash" value="h"></property>
   <property name="kernel" value="6.12"></property>
   <property name="baseline" value="0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"></property>
   <property name="profile" value="vault/vm, sealed, debian/trixie"></property>
   <property name="guide" value="Production hardening, revision of 2026-01-02"></property>
   <property name="guide.partly-verified" value="B9"></property>
   <property name="guide.needs-evidence" value="B5 B24"></property>
   <property name="guide.failed" value="B4 E2"></property>
   <property name="parameter.memory_lock" value="off"></property>
   <property name="tool" value="hostcheck 1.2.3"></property>
  </properties>
  <testcase classname="memory" name="memory-swap-off" time="0">
   <failure message="No &lt;swap&gt; &amp; nothing like it: /proc/swaps: want none, got /dev/vda5" type="must"><![CDATA[
/proc/swaps: want none, got /dev/vda5
why: A page on a disk outlives the seal.
hint: take the swap partition away
]]></failure>
  </testcase>
  <testcase classname="memory" name="memory-core-limit" time="0">
   <skipped message="pending: checked from stage run on"></skipped>
  </testcase>
 </testsuite>
 <testsuite name="time" tests="4" failures="0" errors="1" skipped="2" time="0" timestamp="2026-03-04T05:06:07" hostname="n">
  <properties>
   <property name="verdict" value="fail"></property>
   <property name="stage" value="boot"></property>
   <property name="node-id" value="n"></property>
   <property name="machine-id" value="m"></property>
   <property name="image-id" value="i"></property>
   <property name="image-version" value="7"></property>
   <property name="root-hash" value="h"></property>
   <property name="kernel" value="6.12"></property>
   <property name="baseline" value="0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"></property>
   <property name="profile" value="vault/vm, sealed, debian/trixie"></property>
   <property name="guide" value="Production hardening, revision of 2026-01-02"></property>
   <property name="guide.partly-verified" value="B9"></property>
   <property name="guide.needs-evidence" value="B5 B24"></property>
   <property name="guide.failed" value="B4 E2"></property>
   <property name="parameter.memory_lock" value="off"></property>
   <property name="tool" value="hostcheck 1.2.3"></property>
  </properties>
  <testcase classname="time" name="clock-disciplined" time="0">
   <error message="chrony runs: chrony.service: unknown: connection refused" type="should"><![CDATA[
chrony.service: unknown: connection refused
waiver expired on 2026-03-01 00:00 UTC, by ops@example.org: the NTP servers move
hint: start chrony
]]></error>
  </testcase>
  <testcase classname="time" name="clock-source" time="0"></testcase>
  <testcase classname="time" name="clock-waived" time="0">
   <skipped message="waived until 2026-06-01 12:30 UTC (89 days left), by lab &amp; co: the lab has no clock"></skipped>
  </testcase>
  <testcase classname="time" name="clock-battery" time="0">
   <skipped message="not-applicable: a virtual machine has none"></skipped>
  </testcase>
 </testsuite>
</testsuites>
