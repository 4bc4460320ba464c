/**
 * Runs the searches that draft rules would need, for the decision record, because the content is gone when the draft is
 * tested. It gives up rather than fail, take long or make another message wait for the document reader.
 */
import type { DecryptedMail } from '#domain/mail/stages.ts';
import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { commandFacts } from '#domain/policy/commands/subject-commands.ts';
import type { ContentSearch } from '#domain/policy/conditions/content-condition.ts';
import type { ContentFacts } from '#domain/policy/content-facts.ts';
import { monitorSearches, requiredSearches } from '#domain/policy/planning/required-content.ts';
import { type CompiledRuleSet, compileRuleSet } from '#domain/policy/rules/compile.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { type FactsResponse, findRuleSetRef } from '#node/mail/pipeline/contracts/facts.ts';
import type { CallMain } from '#node/mail/pipeline/contracts/requests.ts';
import { buildDecisionView } from './decide.ts';
import { searchVersions } from './search-content.ts';
import { trySearch } from './try-search.ts';

const TIMEOUT_MS = 5000;
const SIZE_BYTES_MAX = 25 * 1024 * 1024; // Text is searched in this thread, where no timeout can interrupt it.

type ByRecipient = ReadonlyMap<string, ContentFacts>;

type DraftCache = Map<string | null, { readonly version: number; readonly draft: CompiledRuleSet }>;

/** The drafts of each pipeline, by owner; null is the shared one. */
const caches = new WeakMap<CallMain, DraftCache>();

export async function searchForDrafts(
  message: DecryptedMail,
  facts: FactsResponse,
  callMain: CallMain,
): Promise<ByRecipient | undefined> {
  if (!facts.hasContentDraft || message.header.portalCopy || message.octets.sizeBytes > SIZE_BYTES_MAX)
    return undefined;
  const optionalReader: DocumentPort = (request) =>
    callMain('readDocuments', { ...request, isOptional: true });
  // Without a result, the test of the draft reports the message as not comparable.
  return trySearch(TIMEOUT_MS, optionalReader, (documents) => search(message, facts, callMain, documents));
}

async function search(
  message: DecryptedMail,
  facts: FactsResponse,
  callMain: CallMain,
  documents: DocumentPort,
): Promise<ByRecipient> {
  const { recipients, past, wordsGiven } = buildDecisionView(message);
  const byOrganisation = Map.groupBy(
    recipients,
    ({ address }) => findRuleSetRef(facts, address).organisation,
  );
  const searches = new Map<string, ContentSearch[]>();
  for (const [organisation, members] of byOrganisation) {
    const drafts = (await loadDrafts(organisation, callMain)).map((draft) => {
      const commands = commandFacts(
        wordsGiven,
        effectiveCommands(draft.source.commands),
        message.facts.encryptionDemand,
      );
      return { draft, draftFacts: { ...message.facts, ...commands } };
    });
    for (const recipient of members) {
      const needed = drafts.flatMap(({ draft, draftFacts }) => [
        ...requiredSearches(draft, draftFacts, recipient, past),
        ...monitorSearches(draft, draftFacts, recipient, null),
      ]);
      searches.set(recipient.address, needed);
    }
  }
  return searchVersions(message, searches, documents);
}

async function loadDrafts(organisation: string, callMain: CallMain): Promise<CompiledRuleSet[]> {
  const cache: DraftCache = caches.get(callMain) ?? new Map();
  caches.set(callMain, cache);
  // A snapshot, because another message may update the cache during the request.
  const cached = [organisation, null].flatMap((owner) => {
    const entry = cache.get(owner);
    return entry ? [{ owner, ...entry }] : [];
  });
  const cachedDrafts = cached.map(({ owner, version }) => ({ owner, version }));
  return (await callMain('contentDrafts', { organisation, cachedDrafts })).map(
    ({ owner, version, ruleSet }) => {
      if (!ruleSet) return cached.find((entry) => entry.owner === owner)!.draft;
      const draft = compileRuleSet(ruleSet);
      cache.set(owner, { version, draft });
      return draft;
    },
  );
}
