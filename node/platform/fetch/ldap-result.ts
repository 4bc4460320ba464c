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

/** Prefixes an LDAP error with its explanation and keeps its code. Other errors are returned unchanged. */
export function describeLdapError(error: Error & { readonly code?: unknown }): Error {
  const { code, message } = error;
  const explanation = typeof code === 'number' ? EXPLANATIONS[code] : undefined;
  if (explanation === undefined) return error;
  const reason =
    code === INVALID_CREDENTIALS
      ? BIND_ERRORS[/\bdata ([0-9a-f]+)\b/i.exec(message)?.[1]?.toLowerCase() ?? '']
      : null;
  const serverMessage = message.replace(/\s*Code: 0x[0-9a-f]+\s*$/i, '').trim();
  return Object.assign(
    new Error(reason || (serverMessage === '' ? explanation : `${explanation} (${serverMessage})`)),
    { code },
  );
}

/** Explains a connection that closed before any LDAP response, which usually means TLS on a plaintext port or the reverse. */
export function describeEarlyClose(error: Error & { readonly code?: unknown }, server: string): Error {
  const { code, message } = error;
  const toError = (explanation: string): Error => Object.assign(new Error(explanation), { code });
  if (server.startsWith('ldaps:'))
    return code === 'ERR_SSL_WRONG_VERSION_NUMBER' || /before secure TLS connection/.test(message)
      ? toError(
          'the server hung up before TLS began: if this is its port without TLS (usually 389), use ldap:// with StartTLS',
        )
      : error;
  return /^(?:Connection closed before|Socket error)/.test(message)
    ? toError(
        'the server hung up without an answer: if this is its port for TLS (usually 636 or 3269), use ldaps://',
      )
    : error;
}
