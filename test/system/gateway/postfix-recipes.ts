/** The Postfix recipes of docs/guides/mail-servers.md, moved to loopback addresses and free ports. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { freePort } from '#test/support/free-port.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import type { NextHop } from '#test/support/node/mail/send/next-hop.ts';
import { type Postfix, postfix } from '#test/support/node/mail/send/real-servers.ts';

const WAIT_MS = 90_000;
const GATEWAY = '127.0.0.1';
export const MAIL_SERVER = '127.0.0.20';
export const RELAY = '127.0.0.30';

/** The files listed under a heading of the guide, by the name in their first line. */
export function filesBelow(heading: string): Record<string, string> {
  const page = readFileSync('docs/guides/mail-servers.md', 'utf8');
  const [, after = ''] = page.split(`\n### ${heading}\n`);
  const [below = ''] = after.split(/\n#{2,4} [A-Z]/);
  const blocks = [...below.matchAll(/^( *)```\w+\n *# (\S+)\n([\s\S]*?)```/gm)];
  assert.ok(blocks.length > 0, `no files below "${heading}"`);
  return Object.fromEntries(
    blocks.map(([, indent, name = '', lines = '']) => [
      name,
      lines.replace(new RegExp(`^${indent}`, 'gm'), ''),
    ]),
  );
}

export const splitLines = (text = ''): string[] => text.split('\n').filter((line) => line !== '');

/** How many times a message has passed through the gateway. */
export const countGatewayHops = (mail: string): number =>
  mail.replace(/\r?\n[ \t]+/g, ' ').match(/^Received: .* by gateway\.example\.org /gm)?.length ?? 0;

export interface EdgeLayout {
  readonly ports: Readonly<Record<'mx' | 'back' | 'inside' | 'outside' | 'mailServer', number>>;
  /** The recipe's `sealgate.yaml`. */
  readonly settings: Record<string, object>;
  /** Replaces the guide's addresses and ports. */
  localise(text?: string): string;
  /** `internet` gets all mail for other domains. `settings` are further lines for main.cf. */
  startRelay(internet: NextHop, settings: readonly string[]): Promise<Postfix>;
  /** Adds example.org, and waits until the gateway accepts its mail from the relay. */
  addDomain(gateway: Gateway): Promise<void>;
}

/** An edge relay, the gateway and a mail server, each with its own address. */
export async function edgeLayout(): Promise<EdgeLayout> {
  const files = filesBelow('Postfix as an edge relay');
  const ports = {
    mx: await freePort(),
    back: await freePort(),
    inside: await freePort(),
    outside: await freePort(),
    mailServer: await freePort(),
  };
  const portByEndpoint: Record<string, number> = {
    '10:2525': ports.inside,
    '10:25': ports.outside,
    '20:25': ports.mailServer,
    '30:10026': ports.back,
  };
  function localise(text = ''): string {
    const local = text
      .replace(/(192\.0\.2\.(\d+)(?:\]?:|, port: ))(\d+)/g, (endpoint, head, host, port) => {
        assert.ok(portByEndpoint[`${host}:${port}`], `nothing listens on ${endpoint}`);
        return `${head}${portByEndpoint[`${host}:${port}`]}`;
      })
      .replace(/^25 /m, `127.0.0.1:${ports.mx} `)
      .replaceAll('192.0.2.10', GATEWAY)
      .replaceAll('192.0.2.20', MAIL_SERVER)
      .replaceAll('192.0.2.30', RELAY);
    assert.doesNotMatch(local, /192\.0\.2\./);
    return local;
  }
  async function acceptsFromRelay(): Promise<boolean> {
    const smtp = await RawSmtpClient.to(ports.outside, GATEWAY, RELAY);
    try {
      await smtp.expect(220);
      await smtp.expectReply('EHLO mx.postfix.example', 250);
      await smtp.expectReply('MAIL FROM:<someone@elsewhere.example>', 250);
      smtp.raw('RCPT TO:<ann@example.org>\r\n');
      return (await smtp.readReply(WAIT_MS))?.code === 250;
    } finally {
      smtp.close();
    }
  }
  return {
    ports,
    settings: parse(localise(files['sealgate.yaml'])),
    localise,
    startRelay: (internet, settings) =>
      postfix(
        [
          ...splitLines(localise(files['main.cf'])),
          `smtp_bind_address = ${RELAY}`,
          `relayhost = [127.0.0.1]:${internet.port}`,
          ...settings,
        ],
        splitLines(localise(files['master.cf'])),
      ),
    async addDomain(gateway) {
      await gateway.admin.mutate('people.addDomain', { domain: 'example.org', reason: 'test' });
      await until(acceptsFromRelay, WAIT_MS, () => gateway.output());
    },
  };
}
