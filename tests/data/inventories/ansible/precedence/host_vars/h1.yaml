ansible_host: 10.0.0.1
who: host_file
