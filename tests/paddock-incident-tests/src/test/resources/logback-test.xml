<configuration>
  <!-- The faults are deliberate, and would fill the log with warnings. -->
  <root level="OFF"/>
</configuration>
