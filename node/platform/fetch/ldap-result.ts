/** Explanations of LDAP result codes, since servers often send only the number (RFC 4511, appendix A). */
const EXPLANATIONS: Readonly<Record<number, string>> = {
  1: 'the server requires a user name and password',
  3: "the server's time limit was exceeded",
  4: 'the size limit for this user was exceeded: raise it on the server (OpenLDAP: size.prtotal=unlimited in olcLimits), or narrow the base or filter',
  8: 'the server accepts passwords only over TLS: use ldaps:// or StartTLS',
  10: 'the search base is on another server',
  11: 'an administrative limit of the server was exceeded',
  13: 'the server requires TLS: use ldaps:// or StartTLS',
  32: 'the search base does not exist',
  34: 'invalid distinguished name (DN)',
  48: 'this sign-in is not allowed',
  49: 'wrong user or password',
  50: 'this user has insufficient access rights',
  51: 'the server is busy',
  52: 'the server is unavailable',
  53: 'the server is unwilling to perform this operation',
};

const INVALID_CREDENTIALS = 49;

/** Active Directory's reasons for a failed bind. `data 52e` in its message is a Windows error code (winerror.h) in hexadecimal. */
const BIND_ERRORS: Readonly<Record<string, string>> = {
  '525': 'the directory does not know this user',
  '52e': 'wrong user or password',
  '52f': 'this account may not sign in like this',
  '530': 'this account may not sign in at this time',
  '531': 'this account may not sign in from here',
  '532': 'the password of this account has expired',
  '533': 'this account is disabled',
  '701': 'this account has expired',
  '773': 'this account has to change its password first',
  '775': 'this account is locked after too many wrong passwords',
};

const CLOSED_BEFORE_TLS =
  'the server hung up before TLS began: if this is its port without TLS (usually 389), use ldap:// with StartTLS';
const CLOSED_WITHOUT_RESPONSE =
  'the server hung up without an answer: if this is its port for TLS (usually 636 or 3269), use ldaps://';

type LdapError = Error & { readonly code?: unknown };

const withMessage = ({ code }: LdapError, message: string): Error =>
  Object.assign(new Error(message), { code });

function findBindError(message: string): string | undefined {
  const windowsCode = /\bdata ([0-9a-f]+)\b/i.exec(message)?.[1] ?? '';
  return BIND_ERRORS[windowsCode.toLowerCase()];
}

/** Prefixes an LDAP error with its explanation and keeps its code. Other errors are returned unchanged. */
export function describeLdapError(error: LdapError): Error {
  const { code, message } = error;
  const explanation = typeof code === 'number' ? EXPLANATIONS[code] : undefined;
  if (explanation === undefined) return error;
  const bindError = code === INVALID_CREDENTIALS ? findBindError(message) : undefined;
  if (bindError) return withMessage(error, bindError);
  const serverMessage = message.replace(/\s*Code: 0x[0-9a-f]+\s*$/i, '').trim();
  return withMessage(error, serverMessage === '' ? explanation : `${explanation} (${serverMessage})`);
}

/** Explains a connection that closed before any LDAP response, which usually means TLS on a plaintext port or the reverse. */
export function describeEarlyClose(error: LdapError, server: string): Error {
  const { code, message } = error;
  if (server.startsWith('ldaps:')) {
    const isPlaintextPort =
      code === 'ERR_SSL_WRONG_VERSION_NUMBER' || /before secure TLS connection/.test(message);
    return isPlaintextPort ? withMessage(error, CLOSED_BEFORE_TLS) : error;
  }
  const isTlsPort = /^(?:Connection closed before|Socket error)/.test(message);
  return isTlsPort ? withMessage(error, CLOSED_WITHOUT_RESPONSE) : error;
}
