/** What a directory has refused, in words: servers often send a number alone (RFC 4511, appendix A). */
const WORDS: Readonly<Record<number, string>> = {
  1: 'it wants a sign-in before it answers',
  3: 'it took too long for the server',
  4: 'it is more than the server gives to this user: raise the size limit there (OpenLDAP: size.prtotal=unlimited in olcLimits), or read less by base or filter',
  8: 'the server takes a password by TLS only: use ldaps:// or StartTLS',
  10: 'this place (base) is on another server',
  11: 'it is more than the server allows',
  13: 'the server answers by TLS only: use ldaps:// or StartTLS',
  32: 'there is nothing in the directory at this place (base)',
  34: 'this is no name in a directory (DN)',
  48: 'this sign-in is not allowed',
  49: 'wrong user or password',
  50: 'this user may not do it',
  51: 'the server is busy',
  52: 'the server does not answer questions now',
  53: 'the server will not do this',
};

/** Why Active Directory lets nobody in: `data 52e` in its text is a number of Windows (winerror.h), in hexadecimal. */
const SIGN_IN: Readonly<Record<string, string>> = {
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

/** An error with the server's own words behind ours, and its number; any other stays what it is. */
export function describeLdapError(error: Error & { readonly code?: unknown }): Error {
  const { code, message } = error;
  const words = typeof code === 'number' ? WORDS[code] : undefined;
  if (words === undefined) return error;
  const reason =
    code === 49 ? SIGN_IN[/\bdata ([0-9a-f]+)\b/i.exec(message)?.[1]?.toLowerCase() ?? ''] : null;
  const output = message.replace(/\s*Code: 0x[0-9a-f]+\s*$/i, '').trim();
  return Object.assign(new Error(reason || (output === '' ? words : `${words} (${output})`)), { code });
}

/** Of a server that has not said a word of LDAP: a port for TLS hangs up on whoever speaks in clear, and the other way round. */
export function withoutAnswer(error: Error & { readonly code?: unknown }, server: string): Error {
  const { code, message } = error;
  const errorOf = (words: string): Error => Object.assign(new Error(words), { code });
  if (server.startsWith('ldaps:'))
    return code === 'ERR_SSL_WRONG_VERSION_NUMBER' || /before secure TLS connection/.test(message)
      ? errorOf(
          'the server hung up before TLS began: if this is its port without TLS (usually 389), use ldap:// with StartTLS',
        )
      : error;
  return /^(?:Connection closed before|Socket error)/.test(message)
    ? errorOf(
        'the server hung up without an answer: if this is its port for TLS (usually 636 or 3269), use ldaps://',
      )
    : error;
}
