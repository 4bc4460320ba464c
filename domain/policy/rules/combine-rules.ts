/**
 * Combines a rule that a message has asked for (protection-requests.ts) with the next rule that matches, so that the
 * message gets the protection of both. The later rule's additional copies are left out: they would add readers. Pure.
 */
import type { Action, Pass } from '../actions.ts';
import { isExceptionTo } from '../conditions/rule-overlap.ts';
import type { CompiledRule } from './compile.ts';
import type { Rule } from './rule.ts';
import {
  deliversToRecipient,
  findActions,
  isRecipientPass,
  isTerminalPass,
  recipientAction,
  strictestProof,
} from './rule-actions.ts';
import { stricterEncrypt, stricterScan, usesSignIn, withStricterSignIn } from './stricter-actions.ts';

const combinations = new WeakMap<CompiledRule, Map<CompiledRule, CompiledRule>>();

/** Returns `requested` itself if the later rule adds nothing. */
export function combineRules(requested: CompiledRule, later: CompiledRule): CompiledRule {
  const cache = combinations.get(requested) ?? new Map<CompiledRule, CompiledRule>();
  const combined = cache.get(later) ?? combine(requested, later);
  combinations.set(requested, cache.set(later, combined));
  return combined;
}

function combine(requested: CompiledRule, later: CompiledRule): CompiledRule {
  const combinedRules = [...(requested.combinedRules ?? [requested.rule.name]), later.rule.name];
  // In `{sign} {secure}`, the command that only signs must not cancel the one that encrypts.
  if (
    !recipientAction(requested.rule, 'encrypt') &&
    later.requests.length > 0 &&
    recipientAction(later.rule, 'encrypt')
  ) {
    const rule = { ...later.rule, passes: withChecks(later.rule.passes, [requested.rule]) };
    return { ...later, rule, combinedRules };
  }
  // The later rule's demands are binding, unless the requested rule is a deliberate exception to it.
  const isBinding = !isExceptionTo(requested.rule.when, later.rule.when);
  const passes = withChecks(combinedPasses(requested.rule, later.rule, { isBinding }), [
    requested.rule,
    later.rule,
  ]);
  if (isDeepEqual(passes, requested.rule.passes)) return requested;
  // Notices, alerts and the release from quarantine refer to the more specific rule.
  const primary = isBinding && recipientAction(requested.rule, 'encrypt') ? later : requested;
  return { ...primary, rule: { ...primary.rule, passes }, combinedRules };
}

const isDeepEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

function combinedPasses(requested: Rule, later: Rule, { isBinding }: { isBinding: boolean }): Pass[] {
  // A command that does not encrypt is ignored altogether if it would remove protection (planning/variants.ts).
  if (!recipientAction(requested, 'encrypt')) return requested.passes;
  const changeRecipientPasses = (change: (actions: Action[]) => Action[]): Pass[] =>
    requested.passes.map((pass) =>
      isRecipientPass(pass) ? { ...pass, actions: change(pass.actions) } : pass,
    );
  if (deliversToRecipient(later))
    return changeRecipientPasses((actions) => [
      ...actions.flatMap((action) => tighten(action, later, { isBinding })),
      ...(isBinding ? missingActions(actions, later) : []),
    ]);
  if (!isBinding) return requested.passes;
  if (later.passes.some(isTerminalPass)) return later.passes.filter(isTerminalPass);
  // The later rule diverts the message. It goes there with the encryption that was asked for.
  const to = [
    ...later.passes.flatMap(({ deliverTo }) => deliverTo ?? []),
    ...findActions(later.passes, 'forward').flatMap((action) => action.to),
  ];
  return changeRecipientPasses((actions) => [
    ...actions.filter((action) => action.do !== 'forward'),
    { do: 'forward', to, instead: true },
  ]);
}

function tighten(action: Action, later: Rule, { isBinding }: { isBinding: boolean }): Action[] {
  const encrypt = recipientAction(later, 'encrypt');
  if (action.do === 'encrypt' && encrypt) return [stricterEncrypt(action, encrypt, { isBinding })];
  if (action.do === 'sign' && isBinding && action.timeStamp !== 'required')
    return [{ ...action, timeStamp: recipientAction(later, 'sign')?.timeStamp ?? action.timeStamp }];
  if (action.do !== 'linkFiles' || !encrypt) return [action];
  // Linking puts the whole message into a webmail mailbox.
  const mailbox = recipientAction(later, 'linkFiles') ?? (usesSignIn(encrypt.methods) ? encrypt : undefined);
  if (mailbox) return [withStricterSignIn(action, mailbox, { isBinding })];
  return isBinding && encrypt.otherwise !== 'clear' && !encrypt.methods.includes('tls') ? [] : [action];
}

function missingActions(actions: readonly Action[], later: Rule): Action[] {
  return (later.passes.find(isRecipientPass)?.actions ?? []).filter((action) => {
    if (action.do === 'addHeader' || action.do === 'deleteHeader')
      return !actions.some((existing) => isDeepEqual(existing, action));
    return (
      (action.do === 'sign' || action.do === 'route') &&
      !actions.some((existing) => existing.do === action.do)
    );
  });
}

/** Adds the virus scans, alerts and proofs of delivery of `rules`. They apply to the whole message, whichever pass has them. */
function withChecks(passes: readonly Pass[], rules: readonly Rule[]): Pass[] {
  const allPasses = rules.flatMap((rule) => rule.passes);
  const scans = findActions(allPasses, 'scan');
  const proof = strictestProof(findActions(allPasses, 'proof'));
  const alerted = findActions(passes, 'alert').flatMap(({ to }) => to);
  const added = [
    ...(findActions(passes, 'scan').length === 0 ? scans.slice(0, 1) : []),
    ...(proof && findActions(passes, 'proof').length === 0 ? [proof] : []),
    ...findActions(allPasses, 'alert').filter(({ to }) => !to.every((address) => alerted.includes(address))),
  ];
  const toStrictest = (action: Action): Action => {
    if (action.do === 'proof') return proof ?? action;
    return action.do === 'scan' ? scans.reduce(stricterScan, action) : action;
  };
  return passes.map((pass, index) => ({
    ...pass,
    actions: [...pass.actions, ...(index === 0 ? added : [])].map(toStrictest),
  }));
}
