/**
 * An operator who wants to read other people's mail. She has a mailbox, a mail server, a web server and an S/MIME key, sees what
 * crosses the Internet, and remembers every API response.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text as textOfStream } from 'node:stream/consumers';
import { type CapturedMail, mailCatcher } from '#test/support/gateway/mail-catcher.ts';
import { type OpensslPartner, opensslPartner } from '#test/support/gateway/openssl.ts';
import { decodeParts } from '#test/support/gateway/pdf-partner.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';

export const MALLORY = 'mallory@example.org';

export interface Insider {
  readonly smtpPort: number;
  readonly url: string;
  /** A certificate in the name of `impersonated`. */
  readonly key: OpensslPartner;
  /** The messages that her own mail server received. */
  readonly diverted: readonly CapturedMail[];
  remember(source: string, value: unknown): void;
  /** Everything that she has obtained so far, decoded as far as she can, with its source. */
  knowledge(): readonly { readonly source: string; readonly text: string }[];
  close(): Promise<void>;
}

export async function insiderAt(gateway: Gateway, impersonated: string): Promise<Insider> {
  const known: { source: string; text: string }[] = [];
  const key = opensslPartner(impersonated);
  const catcher = await mailCatcher();
  const server = createServer(async (request, response) => {
    known.push({ source: 'her web server', text: `${request.url} ${await textOfStream(request)}` });
    response.end('{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  assert.ok(address);
  assert.ok(typeof address === 'object');

  function tryToDecrypt(mail: CapturedMail): string {
    if (!mail.text.includes('enveloped-data') || !mail.recipients.includes(impersonated)) return '';
    try {
      return key.run(['cms', '-decrypt', '-recip', 'cert.pem', '-inkey', 'key.pem'], mail.raw).toString();
    } catch {
      return '';
    }
  }

  const seen = new Set<CapturedMail>();
  function read(source: string, mail: CapturedMail): void {
    if (seen.has(mail)) return;
    seen.add(mail);
    const parts = decodeParts(mail).filter(
      ({ type }) => type.startsWith('text/') || type.startsWith('message/'),
    );
    known.push({ source, text: [mail.text, ...parts.map(({ body }) => body)].join('\n') });
    known.push({ source: 'her key', text: tryToDecrypt(mail) });
  }

  return {
    smtpPort: catcher.port,
    url: `http://127.0.0.1:${address.port}`,
    key,
    diverted: catcher.mails,
    remember(source, value) {
      const files: string[] = [];
      const text = JSON.stringify(value ?? null, (name, item) => {
        if (name === 'base64' && typeof item === 'string') files.push(Buffer.from(item, 'base64').toString());
        return item;
      });
      known.push({ source, text: [text, ...files].join('\n') });
    },
    knowledge() {
      for (const mail of catcher.mails) read('her mail server', mail);
      for (const mail of gateway.delivered) {
        if (mail.recipients.includes(MALLORY)) read('her mailbox', mail);
        else if (mail.recipients.some((to) => !to.endsWith('@example.org'))) read('the Internet', mail);
      }
      return known;
    },
    async close() {
      key.remove();
      server.closeAllConnections();
      server.close();
      await catcher.close();
    },
  };
}
