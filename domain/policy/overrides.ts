/**
 * Findings that an operator can override. A quarantine entry names the finding instead of the rule, so that a release
 * overrides that finding alone and the rule still protects the message. Pure.
 */

export const OVERRIDES = {
  virus: '(virus found)',
  spam: '(spam)',
  notScanned: '(not scanned)',
  unreadable: '(unreadable content)',
  firstDecision: '(first decision)',
  bounce: '(bounce without key)',
  recipientCheck: '(recipient check)',
} as const;

type OverrideKind = keyof typeof OVERRIDES;

/** Undefined for the name of a rule. */
export const getOverrideKind = (rule: string | null | undefined): OverrideKind | undefined =>
  (Object.keys(OVERRIDES) as OverrideKind[]).find((kind) => OVERRIDES[kind] === rule);
