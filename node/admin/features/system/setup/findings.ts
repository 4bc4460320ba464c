/** What the tests of the first run can find: the cause, and what to do. The page has the same texts in its languages. */

const FINDINGS = {
  'name-here': ['good', '{{name}} is {{detail}} in DNS, an address of this machine.'],
  'name-elsewhere': [
    'warn',
    '{{name}} is {{detail}} in DNS, which is no address of this machine. That is right if a firewall passes port 25 on to it. Otherwise correct the A or AAAA record.',
  ],
  'name-unknown': ['bad', 'DNS does not know {{name}}. Check the spelling, or add an A or AAAA record.'],
  'dns-silent': [
    'bad',
    'DNS gives no answer about {{name}} ({{detail}}). Check the name servers of this machine and the setting fetch.resolver.',
  ],
  'mx-here': ['good', 'Mail for {{name}} comes to this gateway.'],
  'mx-elsewhere': [
    'calm',
    'Mail for {{name}} goes to {{detail}}. The gateway decrypts it only when it passes here. Change the MX record last, when all else works.',
  ],
  'mx-none': ['warn', '{{name}} has no MX record. Check the spelling, or add one.'],
  'port-free': ['good', 'The gateway can listen on {{name}}. A firewall in front of it was not tested.'],
  'port-taken': [
    'bad',
    'Another program listens on {{name}}, often a mail server on this machine. Stop it, or choose another port.',
  ],
  'port-denied': [
    'bad',
    'The gateway may not open {{name}}. Choose a port above 1023, or give it the right CAP_NET_BIND_SERVICE, as the Debian package does.',
  ],
  'address-foreign': [
    'bad',
    '{{name}} is no address of this machine ({{detail}}). Enter one that it has, or 0.0.0.0 for all.',
  ],
  'server-answers': ['good', 'A mail server answers at {{name}}.'],
  'server-closed': [
    'bad',
    'Nothing listens on {{name}}. Check the port, and that the server runs and listens on this address.',
  ],
  'server-silent': [
    'bad',
    '{{name}} cannot be reached ({{detail}}). Check the address and firewalls. Many providers block port 25: then send through a relay.',
  ],
  'server-refuses': [
    'bad',
    "{{name}} does not talk to the gateway: {{detail}}. Check that it is a mail server, and allow the gateway's address there.",
  ],
  'tls-verified': ['good', '{{name}} offers TLS with a certificate that can be verified.'],
  'tls-unverified': [
    'warn',
    '{{name}} offers TLS, but its certificate cannot be verified ({{detail}}). Enter the name that stands in it, or name its authority in send.tlsCaFile.',
  ],
  'tls-none': [
    'warn',
    '{{name}} has no usable TLS ({{detail}}), so mail can be read on the way there. Switch on STARTTLS on that server.',
  ],
  'tls-too-weak': [
    'bad',
    '{{name}} does not have the TLS that you demand, so mail would wait. Mend its TLS, or demand less.',
  ],
  takes: ['good', 'It takes mail for {{name}}.'],
  'takes-not': [
    'bad',
    "It does not take mail for {{name}}: {{detail}}. Check the domain, and allow the gateway's address on that server.",
  ],
  'no-partner': ['calm', 'Enter the address of a partner to test whether mail gets out. No mail is sent.'],
  loop: [
    'bad',
    '{{name}} leads back to this gateway, so mail would go round in circles. Enter another server or port. Your own mail server cannot be the relay: it sends outgoing mail here.',
  ],
  'example-name': ['warn', 'The gateway keeps the name {{name}}. Other mail servers may refuse it.'],
  'example-authority': [
    'warn',
    'Certificates will come from “{{name}}” of “Example Organisation”. After the try-out this name cannot be changed.',
  ],
  'no-domain': [
    'warn',
    'There is no mail domain. Without one the gateway signs nothing and takes no mail from outside.',
  ],
  'no-mail-server': [
    'warn',
    'No mail server is named for {{name}}. Its decrypted mail would go to the next hop or to its MX. Name the server before mail comes in.',
  ],
  'not-listening': ['warn', 'The gateway listens on this machine only. No other machine can bring it mail.'],
  'handed-over': ['good', '{{name}} has taken the test mail.'],
  'send-yourself': [
    'warn',
    'The gateway could not hand the test mail to your mail server ({{detail}}). Most servers relay only for their own users. Write it from {{name}} in your mail program instead.',
  ],
} as const;

const DETAIL_CHARS_MAX = 300; // What a server says is shown, not kept.

export interface Finding {
  readonly code: keyof typeof FINDINGS;
  readonly tone: 'good' | 'calm' | 'warn' | 'bad';
  /** What it is about, and what was seen. */
  readonly name: string;
  readonly detail: string;
  /** In English. */
  readonly text: string;
}

export function found(code: Finding['code'], name = '', seen = ''): Finding {
  const [tone, words] = FINDINGS[code];
  const detail = seen.slice(0, DETAIL_CHARS_MAX).replace(/\p{Cc}+/gu, ' ');
  const text = words.replace(/\{\{(name|detail)\}\}/g, (_, place) => (place === 'name' ? name : detail));
  return { code, tone, name, detail, text };
}
