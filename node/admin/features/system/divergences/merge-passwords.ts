/**
 * Merges the PDF passwords and webmail accounts of a diverged history into the current log, using the rules for offline
 * changes. A merged password still opens the messages that were sent with it, but is not used for new ones.
 */
import { hash } from 'node:crypto';
import { BATCH_EVENTS_MAX, type NewEvent } from '#consensus/event-log.ts';
import { decodeEvent, encodeEvent, foldStream } from '#domain/kernel/decider.ts';
import {
  OFFLINE_NUMBER_MIN,
  PDF_PASSWORD_EVENT,
  type PdfPairEvent,
  pdfPairDecider,
} from '#domain/partners/pdf/pdf-pair.ts';
import {
  ACCOUNT_OPENED,
  PASSWORD_RESET,
  type WebmailAccountEvent,
  webmailAccountDecider,
  webmailAccountStream,
} from '#domain/partners/webmail/webmail-account.ts';
import { isPseudonym } from '#domain/users/erasure/pseudonym.ts';
import { pdfMergeRule } from '#node/mail/offline/merge-pdf.ts';
import { type Change, decodeAll, hasKind, type MergeRule } from '#node/mail/offline/merge-rule.ts';
import { webmailMergeRule } from '#node/mail/offline/merge-webmail.ts';
import { closePdfMailbox, generateUnusableKey } from '#node/partners/webmail-accounts/mailbox-record.ts';
import type { DivergedEvent } from '#node/storage/ledger/diverged-events.ts';
import { execute, loadState } from '#node/storage/ledger/execute.ts';
import type { MergeContext, MergeItem } from './merge-context.ts';

const NUMBER_DIGITS = 11; // Hexadecimal. The number stays below 2^48, like those of passwords that are made offline.
/** Leaves room for the events that the merge adds. */
const ACCOUNT_EVENTS_MAX = BATCH_EVENTS_MAX - 2;
/** Gives an event that the merge adds an ID of its own. Step 0 is the copy of the source event. */
const ADDED_EVENT_STEP = 1;

export async function planPdfPasswords(context: MergeContext): Promise<MergeItem[]> {
  const items: MergeItem[] = [];
  for (const source of context.divergence.events) {
    if (source.kind !== PDF_PASSWORD_EVENT || source.isErased) continue;
    const password = decodeEvent<PdfPairEvent>(pdfPairDecider, source);
    if (password.type !== PDF_PASSWORD_EVENT || [password.sender, password.recipient].some(isPseudonym))
      continue;
    // The password gets a number, because its stream version may already be taken in the current log.
    const number =
      password.number ??
      OFFLINE_NUMBER_MIN + Number.parseInt(hash('sha256', source.hash).slice(0, NUMBER_DIGITS), 16);
    const { passwords } = await loadState(context.deps.ledger, pdfPairDecider, source.stream);
    const isMerged = passwords.some(({ version }) => version === number);
    const copy = context.copy(source, encodeEvent(pdfPairDecider, { ...password, number }));
    items.push({
      kind: 'pdf-password',
      sources: [source],
      state: isMerged ? 'merged' : 'pending',
      apply: async () => (isMerged ? undefined : mergePdfPassword(context, source, copy)),
    });
  }
  return items;
}

export function createPdfRule({ deps }: MergeContext): Pick<MergeRule, 'merge'> {
  const ports = { ...deps, node: deps.settings.node };
  const { merge } = pdfMergeRule({
    ledger: deps.ledger,
    closeMailbox: (pair, password) => closePdfMailbox(ports, pair, password),
  });
  return { merge };
}

function mergePdfPassword(context: MergeContext, source: DivergedEvent, copy: NewEvent): Promise<void> {
  const at = Math.max(source.atMs, context.deps.nowMs());
  const voided = encodeEvent(pdfPairDecider, { type: 'PdfPasswordVoided', by: 'operator', at });
  const buildEvents: MergeRule['merge'] = async (change, log) => {
    const events = await createPdfRule(context).merge(change, log);
    const isCurrent = decodeAll<PdfPairEvent>(pdfPairDecider, events).some(
      (event) => event.type === PDF_PASSWORD_EVENT && event.supersededAt === undefined,
    );
    return isCurrent ? [...events, context.copy(source, voided, ADDED_EVENT_STEP)] : events;
  };
  return context.applyRule({ merge: buildEvents }, [copy]);
}

/**
 * The webmail servers have seen these events, and order an account's records by its stream version. So the events are
 * merged only if they can keep their versions.
 */
export async function planWebmailAccounts(context: MergeContext): Promise<MergeItem[]> {
  const items: MergeItem[] = [];
  for (const [stream, sources] of context.streams) {
    if (!stream.startsWith(webmailAccountStream('')) || !hasKind(sources, ACCOUNT_OPENED, PASSWORD_RESET))
      continue;
    const first = sources[0]!;
    if (first.isErased || isPseudonym(stream.slice(webmailAccountStream('').length))) {
      items.push(...(await planErasedAccount(context, first)));
      continue;
    }
    const stored = await context.log.read(stream);
    const item = { kind: 'webmail-account', sources, apply: async () => {} } as const;
    if (await context.isRecorded(first)) items.push({ ...item, state: 'merged' });
    else if (stored.length === first.version - 1 && sources.length <= ACCOUNT_EVENTS_MAX)
      items.push({ ...item, state: 'pending', apply: () => mergeAccount(context, sources) });
    else if (hasOtherKey(sources, stored)) items.push({ ...item, state: 'conflict' });
  }
  return items;
}

function hasOtherKey(sources: readonly NewEvent[], stored: readonly NewEvent[]): boolean {
  const listKeys = (events: readonly NewEvent[]): string[] =>
    decodeAll<WebmailAccountEvent>(webmailAccountDecider, events).flatMap((event) =>
      event.type === ACCOUNT_OPENED ? event.publicKey : [],
    );
  return listKeys(sources).some((publicKey) => !listKeys(stored).includes(publicKey));
}

async function mergeAccount(context: MergeContext, sources: readonly DivergedEvent[]): Promise<void> {
  const first = sources[0]!;
  const change: Change = [context.copy(first), ...sources.slice(1).map((source) => context.copy(source))];
  const recovered = encodeEvent(webmailAccountDecider, { type: 'WebmailAccountRecovered', at: first.atMs });
  const rule = webmailMergeRule(context.deps);
  const buildEvents: MergeRule['merge'] = async (_, log) => {
    const stored = await log.read(first.stream);
    const { address } = foldStream(webmailAccountDecider, [...stored, ...change]);
    if (stored.length !== first.version - 1 || (await log.isErased(address))) return [];
    // Given the opening event, the rule merges the account's whole history, and closes it if an operator closed the address.
    const events = first.kind === ACCOUNT_OPENED ? await rule.merge([change[0]], log) : change;
    return [...events, context.copy(first, recovered, ADDED_EVENT_STEP)];
  };
  await context.applyRule({ merge: buildEvents }, change);
}

/** Discards the mailbox that the webmail servers still have for an erased address, unless the current log has the account. */
async function planErasedAccount(context: MergeContext, source: DivergedEvent): Promise<MergeItem[]> {
  const { ledger, models } = context.deps;
  const opened = decodeEvent<WebmailAccountEvent>(webmailAccountDecider, source);
  if (opened.type !== ACCOUNT_OPENED || models.webmail.findAccountByName(opened.name) !== null) return [];
  if ((await ledger.readStream(source.stream)).length > 0) return [];
  const apply = async (): Promise<void> => {
    const meta = context.createMeta(source);
    const discard = {
      ...opened,
      type: 'DiscardWebmailAccount',
      publicKey: generateUnusableKey(),
      at: meta.atMs,
    } as const;
    await execute(ledger, webmailAccountDecider, source.stream, discard, meta);
  };
  return [{ kind: 'revocation', sources: [source], state: 'pending', apply }];
}
