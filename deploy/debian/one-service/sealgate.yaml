# Settings of this machine. All keys: /usr/share/doc/sealgate/configuration.md
# After a change: sealgate config check && systemctl restart sealgate

node: gateway-1
data: /var/lib/sealgate

# A try-out: the gateway listens on this machine only, and no mail leaves it. What was sent is on the page under Mailbox.
# For real mail take this line away, and add hostname, listeners and routes: /usr/share/doc/sealgate/operating.md
tryOut: true
