/** Classifies the errors of a PKCS#11 module. */
import pkcs11 from 'pkcs11js';

/** The CKR_… code of a module error, or null for other errors. */
export function pkcs11ErrorCode(error: unknown): number | null {
  if (error instanceof pkcs11.Pkcs11Error) return error.code;
  // `pkcs11js` does not convert the errors of some calls, such as C_CreateObject.
  const code = error instanceof Error ? /^CKR_\w+:(\d+)$/.exec(error.message)?.[1] : undefined;
  return code === undefined ? null : Number(code);
}

const TEMPLATE_ERRORS: readonly number[] = [
  pkcs11.CKR_ATTRIBUTE_TYPE_INVALID,
  pkcs11.CKR_ATTRIBUTE_VALUE_INVALID,
  pkcs11.CKR_ATTRIBUTE_READ_ONLY,
  pkcs11.CKR_TEMPLATE_INCONSISTENT,
];

/** Whether the module has rejected the attributes of a new object. */
export const isTemplateError = (error: unknown): boolean =>
  TEMPLATE_ERRORS.includes(pkcs11ErrorCode(error) ?? -1);

/** These say nothing about what the token allows. */
const TRANSIENT_ERRORS: readonly number[] = [
  pkcs11.CKR_DEVICE_REMOVED,
  pkcs11.CKR_TOKEN_NOT_PRESENT,
  pkcs11.CKR_SESSION_HANDLE_INVALID,
  pkcs11.CKR_SESSION_CLOSED,
  pkcs11.CKR_USER_NOT_LOGGED_IN,
];

/** Whether the token itself has refused a call. */
export function isRefusal(error: unknown): boolean {
  const rv = pkcs11ErrorCode(error);
  return rv !== null && !TRANSIENT_ERRORS.includes(rv);
}

/** Makes the call, and returns whether the token refused it. */
export function tokenRefuses(attempt: () => unknown): boolean {
  try {
    attempt();
    return false;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return true;
  }
}

/** Tries each variant in turn while the error satisfies `isRejection`. Throws the last error. */
export function tryVariants<Variant, Result>(
  variants: readonly Variant[],
  isRejection: (error: unknown) => boolean,
  attempt: (variant: Variant) => Result,
): Result {
  for (const variant of variants.slice(0, -1)) {
    try {
      return attempt(variant);
    } catch (error) {
      if (!isRejection(error)) throw error;
    }
  }
  return attempt(variants.at(-1)!);
}
