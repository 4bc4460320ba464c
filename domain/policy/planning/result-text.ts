/** The outcome of a plan, as the dry run, replay and draft comparison report it. Pure. */

import { failureReason, joinReasons, methodName, type Reason, reason } from '#domain/policy/reasons.ts';
import type { SignInMethod } from '#domain/policy/sign-in-methods.ts';
import type { Copy, RecipientPlan } from './plan.ts';

export interface PlanResult {
  /** For scripts and for comparisons between versions: this wording never changes. */
  readonly result: string;
  /** For display. Absent if a gateway of an earlier version supplied the result. */
  readonly resultCode?: Reason;
}

const createResult = (result: string, resultCode: Reason): Required<PlanResult> => ({ result, resultCode });

export function describePlan({
  rule,
  end,
  copies,
}: Pick<RecipientPlan, 'end' | 'copies'> & { readonly rule?: string | null }): Required<PlanResult> {
  if (end.kind === 'hold')
    return createResult(`held: ${end.reason}`, reason('result.held', { cause: failureReason(end.reason) }));
  if (end.kind === 'back-to-sender') {
    // A rule's `backToSender` has the same code as a message that matches no rule.
    const cause = failureReason(rule && end.failure === 'no-rule-matches' ? 'bounced-by-rule' : end.failure);
    return createResult(`back to the sender: ${end.failure}`, reason('result.bounced', { cause }));
  }
  if (end.kind === 'deleted') return createResult('deleted', reason('result.deleted'));
  const results = copies.map(describeCopy);
  return createResult(
    results.map((described) => described.result).join('; '),
    joinReasons(results.map((described) => described.resultCode)),
  );
}

export function describeCopy(copy: Copy): Required<PlanResult> {
  const { result, resultCode } = describeContent(copy);
  const { route } = copy;
  if (route === undefined) return { result, resultCode };
  return createResult(
    `${result}, by the route ${route}`,
    reason('result.routed', { result: resultCode, route }),
  );
}

function describeContent(copy: Copy): Required<PlanResult> {
  const { result, resultCode } = withSignIn(describeProtection(copy), copy.protection.signIn);
  if (!copy.linksFiles) return { result, resultCode };
  const linked = createResult(
    `${result}, its files by webmail`,
    reason('result.filesLinked', { result: resultCode }),
  );
  return withSignIn(linked, copy.filesSignIn);
}

function withSignIn(
  plain: Required<PlanResult>,
  signIn: readonly SignInMethod[] | undefined,
): Required<PlanResult> {
  if (!signIn) return plain;
  const methods = signIn.map((method) => reason(`signIn.${method}`));
  return createResult(
    `${plain.result}, sign-in by ${signIn.join(' or ')}`,
    reason('result.signIn', { result: plain.resultCode, methods }),
  );
}

function describeProtection({
  untouched,
  decrypt,
  protection: { encrypt, sign, stripping },
}: Copy): Required<PlanResult> {
  if (stripping === 'all') return createResult('stripped of subject and text', reason('result.strippedAll'));
  if (stripping) return createResult('stripped of quoted content', reason('result.stripped'));
  if (untouched && encrypt === null) return createResult('passed on as it is', reason('result.unchanged'));
  if (encrypt === 'pdf' && sign)
    return createResult('encrypted PDF, its carrier signed', reason('result.pdfSigned'));
  if (encrypt === 'pdf') return createResult('encrypted PDF', reason('result.pdf'));
  if (encrypt === 'webmail') return createResult('into the mailbox in webmail', reason('result.webmail'));
  if (encrypt === 'tls' && sign)
    return createResult(
      `verified TLS, signed by ${sign}`,
      reason('result.tlsSigned', { method: methodName(sign) }),
    );
  if (encrypt === 'tls') return createResult('verified TLS', reason('result.tls'));
  if (encrypt) {
    const code = sign ? 'result.encryptedSigned' : 'result.encrypted';
    const result = `encrypted by ${encrypt}${sign ? ', signed' : ''}`;
    return createResult(result, reason(code, { method: methodName(encrypt) }));
  }
  if (sign) {
    const code = reason('result.signed', { method: methodName(sign) });
    return createResult(`signed by ${sign}, not encrypted`, code);
  }
  return decrypt
    ? createResult('opened and delivered', reason('result.decrypted'))
    : createResult('in clear', reason('result.unencrypted'));
}
