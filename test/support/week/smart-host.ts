/** Stands in for the sample hospital's mail server, and for those partners' servers that offer STARTTLS. */
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { tlsServerFiles } from '../tls-server-files.ts';
import { BUSY_DOMAIN, DOMAIN, UNKNOWN_ADDRESS, WITH_OPENPGP, WITH_SMIME } from './traffic.ts';

export type SmartHost = Awaited<ReturnType<typeof smartHost>>;

const PARTNER_DOMAINS = [...WITH_SMIME, ...WITH_OPENPGP, UNKNOWN_ADDRESS].map((address) =>
  address.replace(/.*@/, ''),
);

const reply = (responseCode: number, text: string): Error => Object.assign(new Error(text), { responseCode });

/** With `login`, it accepts mail only after authentication. */
export async function smartHost(folder: string, login?: { user: string; password: string }) {
  const { key, chain } = tlsServerFiles(folder);
  const mails: { recipients: string[]; text: string }[] = [];
  let isBusy = true;
  const server = new SMTPServer({
    key: readFileSync(key),
    cert: readFileSync(chain),
    authOptional: login === undefined,
    disableReverseLookup: true,
    onAuth({ username, password }, _session, done) {
      if (username === login?.user && password === login?.password) done(null, { user: username });
      else done(reply(535, '5.7.8 Authentication failed'));
    },
    onRcptTo({ address }, _session, done) {
      if (isBusy && address.endsWith(BUSY_DOMAIN))
        done(reply(451, '4.3.2 Service not available, try again later'));
      else done(address === UNKNOWN_ADDRESS ? reply(550, '5.1.1 User unknown') : undefined);
    },
    async onData(stream, { envelope }, done) {
      const text = (await buffer(stream)).toString('latin1');
      mails.push({ recipients: envelope.rcptTo.map(({ address }) => address), text });
      done();
    },
  });
  server.on('error', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.server.address() as AddressInfo;
  return {
    mails,
    /** Other domains reach the gateway's catch-all route, without TLS. */
    routes: [...new Set([DOMAIN, BUSY_DOMAIN, 'council.example', ...PARTNER_DOMAINS])].map((domain) => ({
      domain,
      host: '127.0.0.1',
      port,
      ...(login ? { tls: 'mandatory', user: login.user } : { tls: 'opportunistic' }),
    })),
    /** Accepts mail for the busy domain from now on. */
    endDeferrals(): void {
      isBusy = false;
    },
    close: () => server.close(),
  };
}
