/**
 * Previews a draft with the stages that will decide it. They are run once for an ordinary message, and again for each
 * fact that is still unknown: its content, its conversation, and keys that have not been looked up.
 */

import { addressKey, parseMailbox } from '#domain/formats/address/address.ts';
import {
  ENCRYPT_BUTTON_VALUE,
  ENCRYPT_HEADER,
  formatPreviewedValue,
  selectListableExceptions,
} from '#domain/mail/encrypt-header.ts';
import type { ClassifiedMail, ParsedMail } from '#domain/mail/stages.ts';
import { isReplyOrForward, referencedKeys, tagKeys } from '#domain/mail/thread-keys.ts';
import { findOpenRules, getAssumedRules, withOpenRule } from '#domain/policy/analysis/assumed-rules.ts';
import { isLocked, type PreviewResult, summarisePlans } from '#domain/policy/analysis/preview-result.ts';
import { withKeysAssumed } from '#domain/policy/planning/failed-lookups.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { asIfConfirmed } from '#domain/policy/planning/plan-questions.ts';
import type { CompiledRuleSet } from '#domain/policy/rules/compile.ts';
import { classify, listMissingKeys } from '#node/mail/pipeline/classify/gather-facts.ts';
import type { FactsResponse, RequestFacts } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import type { DryRunMail } from '#node/mail/pipeline/dry-run/described-mail.ts';
import { composedInput, toSpooledMail } from '#node/mail/pipeline/dry-run/spooled-mail.ts';
import { parseMail } from '#node/mail/pipeline/parse/parse.ts';
import { withCorrespondentFacts } from '#node/mail/pipeline/plan/correspondent-facts.ts';
import { planMessage } from '#node/mail/pipeline/plan/decide.ts';
import { withTlsFacts } from '#node/mail/pipeline/plan/tls-facts.ts';
import type { Draft, Preview } from '#node/partners/add-in/port.ts';
import type { KeysPort } from '#node/pki/keys/port.ts';
import { type PlannedDraft, previewQuestions, withoutColleaguesLookAlikes } from './preview-questions.ts';

/** Each open rule costs a run of the planner on the main thread. Beyond this number, no result is certain. */
const OPEN_RULES_MAX = 30;

export interface PreviewPorts {
  readonly requestFacts: RequestFacts<{ readonly ruleSet: CompiledRuleSet }>;
  /** Gets only `lookUpUsers`, `keySources`, `tlsMethod` and `correspondents`. */
  readonly callMain: CallMain;
  readonly keys: Pick<KeysPort, 'mac'>;
  /** Whether `requestFacts` has left out this recipient's keys, if there are any. */
  readonly hasWithheldKeys?: (address: string) => boolean;
  /** Awaited before each scenario. It may reject to stop the preview. */
  readonly endStep?: () => Promise<void>;
  readonly hostname: string;
  readonly atMs: number;
}

interface Scenario {
  readonly mail: ClassifiedMail;
  readonly ruleSet: CompiledRuleSet;
}

interface Outcome extends PlannedDraft {
  /** By canonical address. */
  readonly results: Map<string, PreviewResult>;
}

/** `from` must be a canonical address. A recipient that is not an address, such as the name of a list, is `undecided`. */
export async function previewDraft(draft: Draft, ports: PreviewPorts): Promise<Preview> {
  let header = draft.encrypt ? ENCRYPT_BUTTON_VALUE : null;
  let outcome = await previewWithHeader(draft, header, ports);
  if (header === null && [...outcome.results.values()].some(isLocked)) {
    const isException = (address: string): boolean => {
      const result = outcome.results.get(address)!;
      return result !== 'internal' && !isLocked(result);
    };
    const exceptions = selectListableExceptions(
      parseAddresses([...draft.to, ...draft.cc]).filter(isException),
    );
    header = formatPreviewedValue(exceptions);
    outcome = await previewWithHeader(draft, header, ports);
    // A lookup may have finished in the meantime, but the header promises nothing for these.
    for (const address of exceptions)
      if (isLocked(outcome.results.get(address)!)) outcome.results.set(address, 'undecided');
  }
  const spellings = new Map<string, string>();
  const recipients = [...new Set([...draft.to, ...draft.cc, ...draft.bcc])].map((address) => {
    const [canonical = ''] = parseAddresses([address]);
    spellings.set(canonical, address);
    return { address, result: outcome.results.get(canonical) ?? 'undecided' };
  });
  return {
    recipients,
    header,
    questions: await previewQuestions(outcome, draft.from, spellings, ports.keys),
  };
}

function parseAddresses(texts: readonly string[]): string[] {
  const parsed = texts.map((text) => parseMailbox(text));
  return [...new Set(parsed.flatMap((result) => (result.ok ? addressKey(result.address.text) : [])))];
}

async function previewWithHeader(draft: Draft, header: string | null, ports: PreviewPorts): Promise<Outcome> {
  const recipients = parseAddresses([...draft.to, ...draft.cc, ...draft.bcc]);
  if (recipients.length === 0) return { results: new Map(), planned: [], visibleExternal: [] };
  const parsed = composeDraft(draft, recipients, header, ports);
  const {
    mail: classified,
    facts,
    policy,
  } = await classify(
    parsed,
    // The draft's references are unknown, so only its subject can be looked up.
    ({ thread, ...request }) =>
      ports.requestFacts({ ...request, thread: thread && { ...thread, referenced: [], own: [] } }),
    (addresses) => ports.callMain('lookUpUsers', { addresses }),
  );
  const checked = await withCorrespondentFacts(classified, { facts, getPolicy: () => policy }, ports);
  const mail = withoutColleaguesLookAlikes(checked);
  const { scenarios, isComplete } = listScenarios(mail, policy.ruleSet, draft.reply || mayBeReply(parsed));
  const planned: RecipientPlan[][] = [];
  for (const scenario of scenarios) {
    await ports.endStep?.();
    planned.push(...(await planScenario(scenario, facts, ports)));
  }
  const [ordinary = [], ...alternatives] = planned.map((plans) => plans.map(asIfConfirmed));
  const getResult = (plan: RecipientPlan, index: number): PreviewResult => {
    if (mail.recipientFacts.get(plan.recipient)?.isOurs) return 'internal';
    const result = summarisePlans(
      plan,
      alternatives.map((plans) => plans[index]!),
    );
    if (isComplete) return result;
    return isLocked(result) ? 'encrypted' : 'undecided';
  };
  const results = new Map(ordinary.map((plan, index) => [plan.recipient, getResult(plan, index)]));
  return { results, planned, visibleExternal: facts.visibleExternal ?? [] };
}

function composeDraft(
  { from, to, cc, subject }: Draft,
  recipients: readonly string[],
  header: string | null,
  { hostname, atMs }: PreviewPorts,
): ParsedMail {
  const mail: DryRunMail = {
    zone: 'inside',
    listener: '',
    tls: true,
    sender: from,
    recipients,
    subject,
    sizeBytes: 0,
    encrypted: false,
    signed: false,
    calendar: false,
    attachments: [],
    headers: [
      { name: 'To', value: parseAddresses([...to, ...cc]).join(', ') },
      ...(header === null ? [] : [{ name: ENCRYPT_HEADER, value: header }]),
    ],
  };
  const parsed = parseMail(toSpooledMail(composedInput(mail, hostname), mail, hostname, atMs));
  if (parsed.kind === 'failed') throw new Error(`the draft cannot be parsed: ${parsed.name}`);
  return parsed.value;
}

const mayBeReply = ({ octets, entity }: ParsedMail): boolean =>
  isReplyOrForward(entity.header) ||
  referencedKeys(octets, entity).length + tagKeys(entity.header).length > 0;

/** The first scenario is that of an ordinary message. Each of the others differs from it in one respect. */
function listScenarios(
  mail: ClassifiedMail,
  ruleSet: CompiledRuleSet,
  isReply: boolean,
): { readonly scenarios: readonly Scenario[]; readonly isComplete: boolean } {
  const assumed = getAssumedRules(ruleSet);
  const external = [...mail.recipientFacts.values()].flatMap(({ address, isOurs }) =>
    isOurs ? [] : address,
  );
  const openRules = findOpenRules(assumed, external);
  const conversations = isReply ? (['encrypted', 'portal'] as const) : [];
  return {
    scenarios: [
      { mail, ruleSet: assumed.ordinary },
      ...(assumed.asking ? [{ mail, ruleSet: assumed.asking }] : []),
      ...openRules.slice(0, OPEN_RULES_MAX).map((rule) => ({ mail, ruleSet: withOpenRule(assumed, rule) })),
      ...conversations.map((conversation) => ({
        mail: { ...mail, facts: { ...mail.facts, conversation } },
        ruleSet: assumed.asking ?? assumed.ordinary,
      })),
    ],
    isComplete: openRules.length <= OPEN_RULES_MAX,
  };
}

/** Returns the plans if no pending lookup finds anything and, if there are such lookups, the plans if all of them do. */
async function planScenario(
  { mail, ruleSet }: Scenario,
  facts: FactsResponse,
  { callMain, hasWithheldKeys }: PreviewPorts,
): Promise<RecipientPlan[][]> {
  const getRuleSet = (): CompiledRuleSet => ruleSet;
  const withTls = await withTlsFacts(mail, { facts, getPolicy: () => ({ ruleSet }) }, { callMain });
  const missingKeys = listMissingKeys(withTls, getRuleSet);
  const nothingFound = new Map(withTls.recipientFacts);
  const allFound = new Map(withTls.recipientFacts);
  let hasPendingLookup = false;
  for (const [address, recipient] of withTls.recipientFacts) {
    const methods = missingKeys.get(address);
    const isWithheld = hasWithheldKeys?.(address) === true;
    const pending = [...(recipient.failedLookups ?? [])];
    if (methods && (isWithheld || (await callMain('keySources', { address, methods })).sources.length > 0))
      pending.push({ failure: 'key-lookup-failed', methods, why: '' });
    const mayHaveNumber = isWithheld && recipient.sms === 'no-number';
    if (pending.length === 0 && !mayHaveNumber) continue;
    hasPendingLookup = true;
    nothingFound.set(address, { ...recipient, failedLookups: [] });
    allFound.set(address, {
      ...withKeysAssumed({ ...recipient, failedLookups: pending }),
      sms: mayHaveNumber ? 'possible' : recipient.sms,
      failedLookups: [],
    });
  }
  return (hasPendingLookup ? [nothingFound, allFound] : [nothingFound]).map((recipientFacts) =>
    planMessage({ ...withTls, recipientFacts }, getRuleSet),
  );
}
