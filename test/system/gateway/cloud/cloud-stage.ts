/** A running gateway with two simulated clouds: Exchange Online at 127.0.0.1 and Google Workspace at 127.0.0.2. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cloudSettingsSchema } from '#domain/mail/cloud/cloud-settings.ts';
import type { CloudServerRow } from '#node/admin/features/mail/cloud/cloud-service.ts';
import { publishRules } from '#test/support/gateway/dkim-stage.ts';
import { type ExchangeOnline, exchangeOnline, type Tenant } from '#test/support/gateway/exchange-online.ts';
import { addOurDomain } from '#test/support/gateway/our-domain.ts';
import { type Gateway, runGateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { RawSmtpClient } from '#test/support/node/mail/receive/raw-smtp-client.ts';
import { type TlsCa, tlsCa } from '#test/support/node/mail/receive/tls-ca.ts';
import { untilStartTls } from '../starttls-ready.ts';

export const CONTOSO: Tenant = {
  id: 'a32d39e2-3702-4ff5-9628-31358774c091',
  domains: ['contoso.example'],
  gatewayName: 'gate.contoso.example',
};
export const FABRIKAM: Tenant = {
  id: 'b32d39e2-3702-4ff5-9628-31358774c092',
  domains: ['fabrikam.example'],
  gatewayName: 'gate.fabrikam.example',
};
/** A tenant of the same cloud that the gateway does not know. */
export const STRANGER: Tenant = {
  id: 'c32d39e2-3702-4ff5-9628-31358774c093',
  domains: ['stranger.example'],
  gatewayName: 'gate.stranger.example',
};

export const DECRYPT = 'decrypt@gateway.example.org';

const WAIT_MS = 60_000;

export interface CloudStage {
  readonly gateway: Gateway;
  readonly exchange: ExchangeOnline;
  /** Stands in for a publicly trusted CA. */
  readonly publicCa: TlsCa;
  row(name: string): Promise<CloudServerRow>;
  remove(): Promise<void>;
}

const NOTHING = [{ actions: [{ do: 'nothing' as const }] }];

/** Google is added last, and only a cloud server may send to an external recipient. */
async function knowsGoogle({ outsidePort }: Gateway): Promise<boolean> {
  const smtp = await RawSmtpClient.to(outsidePort, '127.0.0.1', '127.0.0.2');
  try {
    await smtp.expect(220);
    await smtp.expectReply('EHLO client.example', 250);
    await smtp.expectReply('STARTTLS', 220);
    await smtp.startTls();
    await smtp.expectReply('EHLO client.example', 250);
    await smtp.expectReply('MAIL FROM:<someone@school.example>', 250);
    smtp.raw('RCPT TO:<someone@elsewhere.example>\r\n');
    return (await smtp.readReply())?.code === 250;
  } finally {
    smtp.close();
  }
}

export async function cloudStage(): Promise<CloudStage> {
  const publicCa = tlsCa('World');
  const roots = join(publicCa.folder, 'world.pem');
  writeFileSync(roots, publicCa.root);
  process.env.NODE_EXTRA_CA_CERTS = roots; // For the gateway's processes, which use Node's trust store.
  const exchange = await exchangeOnline(publicCa, [CONTOSO, FABRIKAM, STRANGER]);
  const gateway = await runGateway({
    send: { retryAfterMs: [500], mtaSts: false },
    protect: { decryptAddress: DECRYPT },
  });
  for (const domain of ['contoso.example', 'fabrikam.example', 'school.example'])
    await addOurDomain(gateway, domain);
  const back = { host: 'localhost', relayHost: 'localhost', port: exchange.port };
  const add = (name: string, settings: object): Promise<unknown> =>
    gateway.admin.mutate('cloud.add', {
      name,
      settings: cloudSettingsSchema.parse({ ...back, ...settings }),
    });
  const exchangeSettings = { kind: 'exchange-online', addresses: ['127.0.0.1'], wayOut: 'tenant' };
  await add('contoso', { ...exchangeSettings, domains: CONTOSO.domains, tenantId: CONTOSO.id });
  await add('fabrikam', { ...exchangeSettings, domains: FABRIKAM.domains, tenantId: FABRIKAM.id });
  await add('school', { kind: 'google-workspace', domains: ['school.example'], addresses: ['127.0.0.2'] });
  await untilStartTls(gateway);
  await until(
    () => knowsGoogle(gateway),
    WAIT_MS,
    () => gateway.output(),
  );
  // Mail for recipients without a key is sent unencrypted, so the tests need no external keys.
  await publishRules(gateway, [
    {
      name: 'Incoming',
      when: { direction: 'incoming' },
      passes: [{ actions: [{ do: 'decrypt' }, { do: 'verify', tagSubject: 'problems' }] }],
    },
    { name: 'All others', when: { not: { direction: 'incoming' } }, passes: NOTHING },
  ]);
  return {
    gateway,
    exchange,
    publicCa,
    async row(name) {
      const rows = await gateway.admin.query<CloudServerRow[]>('cloud.list');
      const found = rows.find((row) => row.name === name);
      if (!found) throw new Error(`no cloud server ${name}`);
      return found;
    },
    async remove() {
      await gateway.remove();
      await exchange.close();
      publicCa.remove();
    },
  };
}
