/**
 * Tightens an action of one rule so that it also meets the demands of a later rule. Pure.
 *
 * `isBinding` is false if the first rule is an exception to the later one (rule-overlap.ts). It then keeps its choice
 * among methods that rank equally in the order of protection.
 */
import { METHOD_STRENGTH, type Method } from '../facts.ts';
import { DEFAULT_SIGN_IN, type SignInMethod } from '../sign-in-methods.ts';
import type { ActionByName } from './rule-actions.ts';

type Encrypt = ActionByName<'encrypt'>;
type Scan = ActionByName<'scan'>;
type WithSignIn = Pick<Encrypt, 'signIn'>;

export const usesSignIn = (methods: readonly Method[]): boolean =>
  methods.includes('pdf') || methods.includes('webmail');

export function stricterEncrypt(
  current: Encrypt,
  later: Encrypt,
  { isBinding }: { isBinding: boolean },
): Encrypt {
  const result = { ...current, methods: [...new Set(stricterMethods(current, later, isBinding))] };
  if (current.otherwise === 'clear') result.otherwise = later.otherwise;
  if (later.headers === 'hidden') result.headers = 'hidden';
  if (later.to) result.to = later.to;
  if (isBinding && later.expiresAfterDays)
    result.expiresAfterDays = Math.min(current.expiresAfterDays ?? Infinity, later.expiresAfterDays);
  if (!usesSignIn(later.methods) || !usesSignIn(result.methods)) return result;
  if (usesSignIn(current.methods)) return withStricterSignIn(result, later, { isBinding });
  return { ...result, signIn: later.signIn };
}

function stricterMethods(current: Encrypt, later: Encrypt, isBinding: boolean): Method[] {
  const acceptsAnyEncryption = later.otherwise === 'clear' || later.methods.includes('tls');
  if (isBinding && !acceptsAnyEncryption) {
    // The later rule's order counts, so that a recipient with a key does not get a PDF instead.
    const common = later.methods.filter((method) => current.methods.includes(method));
    if (current.otherwise === 'clear' || current.methods.includes('tls'))
      return [...common, ...later.methods];
    if (common.length > 0) return common;
    return weakestStrength(current) > weakestStrength(later) ? current.methods : later.methods;
  }
  // Verified TLS, and no encryption, come only after the methods that the later rule would have used.
  const laterTls = later.methods.indexOf('tls');
  const beforeTls = laterTls === -1 ? later.methods : later.methods.slice(0, laterTls);
  const methods = current.methods.flatMap((method) => (method === 'tls' ? [...beforeTls, method] : [method]));
  return current.otherwise === 'clear' ? [...methods, ...later.methods] : methods;
}

const weakestStrength = ({ methods }: Encrypt): number =>
  Math.min(...methods.map((method) => METHOD_STRENGTH[method]));

/** Unlike an emailed code, a password or an SMS code protects against a compromised recipient mailbox. */
export function withStricterSignIn<T extends WithSignIn>(
  current: T,
  later: WithSignIn,
  { isBinding }: { isBinding: boolean },
): T {
  const offered = current.signIn ?? DEFAULT_SIGN_IN;
  const allowed = later.signIn ?? DEFAULT_SIGN_IN;
  if (allowed.includes('email') || (!isBinding && !later.signIn)) return current;
  const isAllowed = (method: SignInMethod): boolean =>
    isBinding && later.signIn ? allowed.includes(method) : method !== 'email';
  if (offered.every(isAllowed)) return current;
  return { ...current, signIn: offered.some(isAllowed) ? offered.filter(isAllowed) : [...allowed] };
}

export function stricterScan(current: Scan, later: Scan): Scan {
  const result = { ...current };
  if (current.unscannable === 'deliver') result.unscannable = later.unscannable;
  if ((current.spam ?? 'deliver') === 'deliver' && (later.spam ?? 'deliver') !== 'deliver')
    result.spam = later.spam;
  return result;
}
