/** The lookups of a preview: those of a dry run, but with the pipeline's caches and without waiting for the network. */

import { memoised } from '#domain/kernel/memoised.ts';
import { HOUR_MS, MINUTE_MS } from '#domain/kernel/time-units.ts';
import type { MailContext } from '#node/mail/context/context.ts';
import { createRuleSetCache } from '#node/mail/pipeline/classify/rule-set-cache.ts';
import type { CallMain, LookupRequests, MainPort } from '#node/mail/pipeline/contracts/requests.ts';
import { createDryRunLookups } from '#node/mail/pipeline/dry-run/dry-run-lookups.ts';
import { type CorrespondenceCheck, restrictFacts } from '#node/mail/pipeline/dry-run/restricted-facts.ts';
import type { LookupPorts } from '#node/mail/pipeline/requests/lookup-handlers.ts';
import type { TlsLookupResult } from '#node/mail/tls-method/tls-lookup.ts';
import type { Draft, Preview } from '#node/partners/add-in/port.ts';
import { type Call, withOverrides } from '#node/platform/ipc/port.ts';
import { boundedCache } from '#node/platform/runtime/bounded-cache.ts';
import { withTimeout } from '#node/platform/runtime/timeout.ts';
import type { Correspondents } from '#node/storage/trace/deliveries.ts';
import { type PreviewPorts, previewDraft } from './preview-draft.ts';

/** A slower lookup continues, and its result serves the next preview. */
const LOOKUP_WAIT_MS = 40;
/** The next preview may be the last, just before the message is sent. */
const HISTORY_WAIT_MS = 500;
const CORRESPONDENTS_MAX = 20_000;

const TLS_PENDING: TlsLookupResult = { level: null, cause: '', error: 'the lookup is in progress' };

export interface PreviewerPorts
  extends Pick<MailContext, 'models' | 'settings' | 'layout' | 'hostname' | 'nowMs'>,
    Pick<LookupPorts, 'validator' | 'directory' | 'conversations'> {
  readonly keys: LookupPorts['keys'] & PreviewPorts['keys'];
  /** The pipeline's own lookups. */
  readonly lookUp: Call<LookupRequests>;
  readonly hasCorrespondedWith: CorrespondenceCheck;
}

/** `organisation` is the sender's. */
export function createPreviewer(
  ports: PreviewerPorts,
): (draft: Draft, organisation: string, endStep: () => Promise<void>) => Promise<Preview> {
  const { models, hostname, nowMs } = ports;
  // The facts are restricted below, where it is known which keys that withholds.
  const dryRun = createDryRunLookups(
    ports,
    ports.validator,
    ports.directory,
    async () => true,
    async () => TLS_PENDING,
    ports.conversations.find,
  );
  const requestFacts = createRuleSetCache(dryRun);
  const hasCorrespondedWith = withCache(ports.hasCorrespondedWith);

  function restrictTo(organisation: string): Pick<PreviewPorts, 'requestFacts' | 'hasWithheldKeys'> {
    const checks = new Map<string, Promise<boolean>>();
    const withheld = new Set<string>();
    async function mayKnowKeys(address: string): Promise<boolean> {
      const isCorrespondent = await withTimeout(hasCorrespondedWith(organisation, address), LOOKUP_WAIT_MS);
      const isAllowed = isCorrespondent === true && models.users.findOrganisation(address) === null;
      if (!isAllowed) withheld.add(address);
      return isAllowed;
    }
    return {
      hasWithheldKeys: (address) => withheld.has(address),
      async requestFacts(request) {
        const context = await requestFacts({ ...request, restrictedTo: organisation });
        const facts = await restrictFacts(models, context.facts, organisation, (_, address) =>
          memoised(checks, address, () => mayKnowKeys(address)),
        );
        // Another organisation's user must look like any other external recipient.
        const recipients = facts.recipients.map((recipient) => ({ ...recipient, comesBack: false }));
        return { ...context, facts: { ...facts, recipients } };
      },
    };
  }

  return (draft, organisation, endStep) => {
    const restricted = models.organisations.hasMultiple() ? restrictTo(organisation) : null;
    return previewDraft(draft, {
      requestFacts: restricted?.requestFacts ?? requestFacts,
      hasWithheldKeys: restricted?.hasWithheldKeys,
      callMain: withShortTimeouts(ports.lookUp, dryRun),
      keys: ports.keys,
      endStep,
      hostname,
      atMs: nowMs(),
    });
  };
}

/** For one preview. A lookup that is late once is not awaited again. */
function withShortTimeouts(lookUp: Call<LookupRequests>, dryRun: CallMain): CallMain {
  const tlsResults = new Map<string, Promise<TlsLookupResult>>();
  const userResults = new Map<string, Promise<null>>();
  let history: Promise<Correspondents | null> | undefined;
  return withOverrides<MainPort>(dryRun, {
    correspondents: (request) => {
      history ??= withTimeout(lookUp('correspondents', request), HISTORY_WAIT_MS);
      return history;
    },
    keySources: (request) => lookUp('keySources', request),
    lookUpUsers: (request) =>
      memoised(userResults, request.addresses.join(), () =>
        withTimeout(lookUp('lookUpUsers', request), LOOKUP_WAIT_MS),
      ),
    tlsMethod: (request) =>
      memoised(tlsResults, request.address, () =>
        withTimeout(lookUp('tlsMethod', request), LOOKUP_WAIT_MS, () => TLS_PENDING),
      ),
  });
}

/** Each check searches the traces of all gateways. */
function withCache(check: CorrespondenceCheck): CorrespondenceCheck {
  const cache = boundedCache<Promise<boolean>>(CORRESPONDENTS_MAX);
  return (organisation, address) => {
    const key = `${organisation} ${address}`;
    const cached = cache.get(key);
    if (cached) return cached;
    const result = check(organisation, address);
    cache.set(key, result, { ttl: MINUTE_MS });
    void result.then((isCorrespondent) => isCorrespondent && cache.set(key, result, { ttl: HOUR_MS }));
    return result;
  };
}
