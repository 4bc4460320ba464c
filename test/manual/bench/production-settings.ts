/** The settings with which a gateway is really run, and the checks that they were in effect. */
import assert from 'node:assert/strict';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { CONTENT_INDICATORS } from '#domain/policy/templates/content-indicators.ts';
import { ruleChoicesSchema } from '#domain/policy/templates/rule-set-choices.ts';
import type { DkimKeysRow } from '#node/admin/features/mail/dkim/dkim-service.ts';
import { ruleSetFromAnswers } from '#node/admin/features/system/setup/plan-rules.ts';
import type { Gateway } from '#test/support/gateway/run-gateway.ts';
import { until } from '#test/support/gateway/until.ts';
import { bareConnection, TlsClient } from './bare-smtp.ts';
import type { Arrival } from './timed-load.ts';

const CERTIFICATE_MS = 90_000;

export const HEALTH_RULE = CONTENT_INDICATORS.health.name;
/** The rule for a message that `health` has read to its end without a match. */
export const ORDINARY_RULE = 'Outgoing, encrypted where possible';
/** A sentence that `health` matches. */
export const HEALTH_DATA = 'Mrs Lee has asthma.';

/** The setup wizard's rules for the answers "health data" and "encrypt other mail where possible". */
export function wizardRules(): RuleSet {
  const choices = { content: ['health'], otherMail: 'encrypt-if-possible', withoutKey: 'pdf' };
  return ruleSetFromAnswers({ encryption: ruleChoicesSchema.parse(choices) })!;
}

/** Creates and activates the default DKIM keys. Their records are not in DNS. */
export async function signWithDkim({ admin }: Pick<Gateway, 'admin'>, domain: string): Promise<DkimKeysRow> {
  const keys = await admin.mutate<DkimKeysRow>('dkim.make', { domain, reason: 'bench' });
  await admin.mutate('dkim.use', { domain, name: keys.name, unchecked: true, reason: 'bench' });
  return keys;
}

/** A new gateway gets its certificate from the CA a little after it is ready. */
export async function waitForStartTls({ insidePort }: Gateway): Promise<void> {
  async function offersStartTls(): Promise<boolean> {
    const connection = await bareConnection(insidePort, new TlsClient()).catch(() => null);
    connection?.close();
    return connection !== null;
  }
  await until(offersStartTls, CERTIFICATE_MS, () => 'the gateway does not offer STARTTLS');
}

export interface Transport {
  /** From the client to the relay. */
  readonly tlsIn: boolean;
  /** From the relay to the destination. */
  readonly tlsOut: boolean;
  readonly dkim: boolean;
}

/** How a message travelled, by its header and by the destination's own observation. */
export function getTransport({ head, isTls }: Pick<Arrival, 'head' | 'isTls'>): Transport {
  const header = head.split('\r\n\r\n', 1)[0]!;
  return { tlsIn: /\swith ESMTPS\s/.test(header), tlsOut: isTls, dkim: /^DKIM-Signature:/im.test(header) };
}

export function assertTransport(arrivals: readonly Arrival[], expected: Transport): void {
  for (const arrival of arrivals)
    assert.deepEqual(getTransport(arrival), expected, arrival.head.slice(0, 3000));
}
