/** The servers that the routes of released data lead to. They listen on the ports that `NAME.json` gives. */
import { verify } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { SMTPServer } from 'smtp-server';

export interface Arrival {
  readonly from: string;
  readonly to: string;
  /** `user:password` or `user:token`. */
  readonly login?: string;
  readonly text: string;
}

interface OAuthSecrets {
  readonly clientSecret: string;
  readonly googleKey: string;
}

interface Routes {
  readonly ports: {
    readonly nextServer: number;
    readonly tokens?: number;
    readonly tls?: Record<string, number>;
  };
  readonly oauth?: OAuthSecrets;
}

/** Accepts every message, including those that it deferred when the data was written. With a key, it offers STARTTLS. */
function createMailServer(arrived: Arrival[], pem?: Buffer): SMTPServer {
  return new SMTPServer({
    authOptional: true,
    ...(pem ? { key: pem, cert: pem, authMethods: ['XOAUTH2'] } : { disabledCommands: ['STARTTLS'] }),
    onAuth: ({ username, password, accessToken }, _session, done) =>
      done(null, { user: `${username}:${password ?? accessToken}` }),
    async onData(stream, { envelope: { mailFrom, rcptTo }, user }, done) {
      const text = Buffer.concat(await stream.toArray()).toString();
      const from = mailFrom ? mailFrom.address : '';
      for (const { address } of rcptTo) arrived.push({ from, to: address, login: user || undefined, text });
      done();
    },
  }).on('error', () => {});
}

/** The token is the provider's name, and only the right secret gets it. */
function findToken(form: URLSearchParams, { clientSecret, googleKey }: OAuthSecrets): string | undefined {
  const [, signed, signature] = /^(.+)\.(.+)$/.exec(form.get('assertion') ?? '') ?? [];
  if (signed && verify('sha256', Buffer.from(signed), googleKey, Buffer.from(signature!, 'base64url')))
    return 'google';
  return form.get('client_secret') === clientSecret ? 'entra' : undefined;
}

function createTokenServer(secrets: OAuthSecrets, pem: Buffer) {
  return createServer({ key: pem, cert: pem }, async (request, response) => {
    const token = findToken(new URLSearchParams(Buffer.concat(await request.toArray()).toString()), secrets);
    response.writeHead(token ? 200 : 401, { 'content-type': 'application/json', connection: 'close' });
    response.end(
      JSON.stringify(token ? { access_token: token, token_type: 'Bearer', expires_in: 3600 } : {}),
    );
  });
}

/** `files` is the folder with the servers' keys. */
export async function startPeers({ ports, oauth }: Routes, files: string) {
  const arrived: Arrival[] = [];
  const readPem = (name: string): Buffer => readFileSync(join(files, `${name}.pem`));
  const servers = [
    createMailServer(arrived).listen(ports.nextServer, '127.0.0.1'),
    ...Object.entries(ports.tls ?? {}).map(([name, port]) =>
      createMailServer(arrived, readPem(name)).listen(port, '127.0.0.1'),
    ),
    ...(oauth ? [createTokenServer(oauth, readPem('tokens')).listen(ports.tokens, '127.0.0.1')] : []),
  ];
  await Promise.all(servers.map((server) => once(server, 'listening')));
  return {
    arrived,
    close(): void {
      for (const server of servers) server.close();
    },
  };
}
