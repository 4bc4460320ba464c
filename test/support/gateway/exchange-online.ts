/**
 * Simulates how Exchange Online behaves towards a gateway. All tenants share its address and certificate, it stamps the
 * tenant ID into what it sends, and it attributes what it receives by the certificate that the gateway presents. Only
 * the real service can show how it identifies tenants in reports and what it changes in a message.
 */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import SMTPConnection from 'nodemailer/lib/smtp-connection/index.js';
import { SMTPServer } from 'smtp-server';
import type { TlsCa, TlsIdentity } from '#test/support/node/mail/receive/tls-ca.ts';

export interface Tenant {
  readonly id: string;
  readonly domains: readonly string[];
  /** The certificate name that its connector expects. */
  readonly gatewayName: string;
}

export interface ReturnedMail {
  /** The tenant that the message was attributed to, if any. */
  readonly tenant: Tenant | null;
  /** The gateway's client certificate, if it was valid. */
  readonly certificate: X509Certificate | undefined;
  readonly sender: string;
  readonly recipients: readonly string[];
  readonly text: string;
}

export interface Sent {
  readonly from: string;
  readonly to: readonly string[];
  readonly mail: string;
  /** Whether the tenant's own user wrote the message, or the tenant is relaying it. */
  readonly authAs?: 'Internal' | 'Anonymous';
  readonly identity?: TlsIdentity;
}

export interface ExchangeOnline {
  readonly port: number;
  /** The messages that the gateway returned. */
  readonly returned: ReturnedMail[];
  /** Disables TLS from now on. */
  withoutTls: boolean;
  /** The tenants with a connector that rejects mail without the gateway's certificate. */
  readonly restricted: Set<Tenant>;
  /** Returns the reply to the end of the data. Rejects if a command is refused. */
  send(gatewayPort: number, tenant: Tenant, mail: Sent): Promise<string>;
  close(): Promise<void>;
}

export const CLOUD_NAME = 'mail.protection.outlook.com';

/** `otherRoots` are further public CAs, as PEM. */
export async function exchangeOnline(
  world: TlsCa,
  tenants: readonly Tenant[],
  otherRoots: readonly string[] = [],
): Promise<ExchangeOnline> {
  const server = world.issue(['localhost'], { use: 'serverAuth' });
  const client = world.issue([CLOUD_NAME]);
  const returned: ReturnedMail[] = [];
  const presented = new Map<string, X509Certificate>();
  const restricted = new Set<Tenant>();
  const getDomain = (address: string): string => address.slice(address.lastIndexOf('@') + 1);

  const smtp = new SMTPServer({
    authOptional: true,
    disabledCommands: ['AUTH'],
    size: 150 * 1024 * 1024,
    key: server.key,
    cert: server.cert,
    ca: [world.root, ...otherRoots],
    requestCert: true,
    rejectUnauthorized: false,
    onSecure(socket, { id }, done) {
      const secure = socket as unknown as TLSSocket;
      const certificate = secure.getPeerX509Certificate();
      if (secure.authorized && certificate) presented.set(id, certificate);
      done();
    },
    onRcptTo({ address }, { id, envelope }, done) {
      const tenant = findTenant(
        presented.get(id)?.subjectAltName ?? '',
        envelope.mailFrom ? envelope.mailFrom.address : '',
        address,
      );
      const owner = tenants.find(({ domains }) => domains.includes(getDomain(address)));
      const reject = (text: string): void => done(Object.assign(new Error(text), { responseCode: 550 }));
      if (owner && restricted.has(owner) && tenant !== owner)
        reject(
          "5.7.51 TenantInboundAttribution; There is a partner connector configured that matched the message's recipient domain",
        );
      else if (tenant || owner) done();
      else reject('5.7.64 TenantAttribution; Relay Access Denied');
    },
    onData(stream, { id, envelope }, done) {
      const pieces: Buffer[] = [];
      stream.on('data', (piece: Buffer) => pieces.push(piece));
      stream.on('end', () => {
        const sender = envelope.mailFrom ? envelope.mailFrom.address : '';
        const recipients = envelope.rcptTo.map(({ address }) => address);
        returned.push({
          tenant: findTenant(presented.get(id)?.subjectAltName ?? '', sender, recipients[0] ?? ''),
          certificate: presented.get(id),
          sender,
          recipients,
          text: Buffer.concat(pieces).toString('latin1'),
        });
        done();
      });
    },
  });
  smtp.on('error', () => {});

  /** Attributes by certificate first. Relaying requires one, and the sender's domain then only chooses among its tenants. */
  function findTenant(names: string, sender: string, recipient: string): Tenant | null {
    const byCertificate = tenants.find(({ gatewayName }) => names.includes(`DNS:${gatewayName}`));
    if (byCertificate) return byCertificate;
    const isHere = (tenant: Tenant): boolean => tenant.domains.includes(getDomain(recipient));
    return tenants.find((tenant) => isHere(tenant) && tenant.domains.includes(getDomain(sender))) ?? null;
  }

  await new Promise<void>((resolve) => smtp.listen(0, '127.0.0.1', resolve));
  return {
    port: (smtp.server.address() as { port: number }).port,
    returned,
    restricted,
    get withoutTls() {
      return smtp.options.hideSTARTTLS ?? false;
    },
    set withoutTls(isOff) {
      smtp.options.hideSTARTTLS = isOff;
      smtp.options.disabledCommands = isOff ? ['AUTH', 'STARTTLS'] : ['AUTH'];
      for (const connection of smtp.connections) connection.close();
    },
    send(gatewayPort, tenant, { from, to, mail, authAs = 'Internal', identity = client }) {
      // A tenant's own copies of these fields are stripped.
      const own = mail.replace(/^X-MS-Exchange-CrossTenant-[^\r]*\r\n/gim, '');
      const stamps =
        `X-MS-Exchange-CrossTenant-Id: ${tenant.id}\r\nX-MS-Exchange-CrossTenant-AuthAs: ${authAs}\r\n` +
        `X-OriginatorOrg: ${tenant.domains[0]}\r\n`;
      return deliver(gatewayPort, { from, to, mail: stamps + own }, identity);
    },
    close: () => new Promise((resolve) => smtp.close(() => resolve())),
  };
}

/** Delivers as any client with this certificate would, from `localAddress`. */
export async function deliver(
  port: number,
  { from, to, mail }: Pick<Sent, 'from' | 'to' | 'mail'>,
  identity: TlsIdentity | null,
  localAddress = '127.0.0.1',
): Promise<string> {
  const connection = new SMTPConnection({
    host: '127.0.0.1',
    port,
    localAddress,
    name: 'eur01-outbound.mail.protection.outlook.com',
    requireTLS: true,
    tls: { rejectUnauthorized: false, ...(identity && { cert: identity.cert, key: identity.key }) },
  });
  await new Promise<void>((resolve, reject) => {
    connection.once('error', reject);
    connection.connect(() => resolve());
  });
  try {
    return await new Promise<string>((resolve, reject) => {
      connection.send({ from, to: [...to] }, mail, (error, done) =>
        error ? reject(error) : resolve(done.response),
      );
    });
  } finally {
    connection.quit();
  }
}
