/** Separates the changes that operators make from sign-ins, from searches and from the gateway's own work. Pure. */

export const EVENT_CATEGORIES = ['changes', 'sign-ins', 'searches', 'system'] as const;
export type EventCategory = (typeof EVENT_CATEGORIES)[number];

const SYSTEM_ACTOR = /^(?:system|node\/.*)$/;

/** Attributed to an operator, but generated automatically. */
const BOOKKEEPING = new Set(['OperatorSessionUsed', 'ApiRequestBegun', 'ApiRequestEnded']);

const SIGN_INS = new Set([
  'OperatorSignedIn',
  'OperatorConfirmed',
  'OperatorSessionEnded',
  'ProviderAccountRefused',
  'OperatorAppCodeUsed',
  'OperatorPasskeyUsed',
  'OperatorRecoveryCodeUsed',
  'OneTimeCodeIssued',
  'OneTimeCodeAccepted',
  'OneTimeCodeRejected',
  'PdfLoginAttempted',
  'PdfLoginSucceeded',
  'PdfSessionEnded',
  'PdfAddressFailed',
  'PdfAddressCleared',
]);

/** An unknown actor or kind counts as a change, so that the default view does not hide it. */
export function categorizeEvent({
  kind,
  actor,
}: {
  readonly kind: string;
  readonly actor: string;
}): EventCategory {
  if (SIGN_INS.has(kind)) return 'sign-ins';
  if (kind === 'TracesSearched') return 'searches';
  return SYSTEM_ACTOR.test(actor) || BOOKKEEPING.has(kind) ? 'system' : 'changes';
}
