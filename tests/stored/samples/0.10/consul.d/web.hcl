# repeated blocks
services {
  name = "web"  // a comment
  port = 80
  meta = { "rule" = "\"${a}\" \u00fc", }
}
/* another */
services { name = "replica", port = 81
  check {
    status   = "passing"
    interval = "1s"
    args = ["/bin/sh", "-c", <<-END
      exit 1
      END
    ]
  }
}
dns_config { only_passing = true }
