/**
 * Creates what a gateway needs before its first message: a CA with a CRL, a rule set and, in demo mode, the demo rules
 * and a mail domain.
 *
 * Idempotent. It runs at every start, in whichever process comes first, so the next start completes an interrupted run.
 */

import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { RULE_SET_STREAM, ruleSetDecider } from '#domain/policy/rules/rule-set-record.ts';
import { defaultRuleSetForFormat } from '#domain/policy/templates/default-rule-set.ts';
import { DEMO_RULES_FORMAT, withDemoRules } from '#domain/policy/templates/demo-rules.ts';
import { mailDomainDecider, mailDomainStream } from '#domain/users/mail-domain.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';
import type { Settings } from '#node/platform/config/settings.ts';
import { type CommandMeta, execute } from '#node/storage/ledger/execute.ts';
import { maxReadableFormat } from '#node/storage/ledger/log/format-gate.ts';
import type { LedgerPort } from '#node/storage/ledger/port.ts';

export const DEMO_DOMAIN = 'example.org';

export async function ensureInitialState(
  ledger: LedgerPort,
  ca: CertificateAuthority,
  settings: Settings,
  atMs: number,
): Promise<void> {
  await ca.ensure(createMeta('authority', atMs));
  await ensureRuleSet(ledger, settings, atMs);
  if (settings.tryOut) await ensureDemoDomain(ledger, atMs);
}

const createMeta = (step: string, atMs: number): CommandMeta => ({
  requestId: `first-start|${step}`, // Identical on all gateways, so that only the first records anything.
  actor: 'system',
  reason: 'first start',
  atMs,
});

/** The first event saves the draft, and the second publishes it. */
async function ensureRuleSet(ledger: LedgerPort, settings: Settings, atMs: number): Promise<void> {
  const { length: eventCount } = await ledger.readStream(RULE_SET_STREAM);
  if (eventCount >= 2) return;
  const save = { type: 'SaveRuleSetDraft' as const, book: initialRuleSet(settings), at: atMs };
  if (eventCount === 0)
    await execute(ledger, ruleSetDecider, RULE_SET_STREAM, save, createMeta('draft', atMs));
  const publish = { type: 'PublishRuleSetDraft' as const, at: atMs };
  await execute(ledger, ruleSetDecider, RULE_SET_STREAM, publish, createMeta('publish', atMs));
}

async function ensureDemoDomain(ledger: LedgerPort, atMs: number): Promise<void> {
  const stream = mailDomainStream(DEMO_DOMAIN);
  if ((await ledger.readStream(stream)).length > 0) return;
  const settings = { enrolAtFirstNeed: true, certificatesPerPerson: 'two', language: 'en' } as const;
  const add = { type: 'AddMailDomain' as const, domain: DEMO_DOMAIN, settings, at: atMs };
  await execute(ledger, mailDomainDecider, stream, add, createMeta('domain', atMs));
}

function initialRuleSet({ tryOut }: Settings): RuleSet {
  const format = maxReadableFormat();
  const ruleSet = defaultRuleSetForFormat(format);
  return tryOut && format >= DEMO_RULES_FORMAT ? withDemoRules(ruleSet, format) : ruleSet;
}
