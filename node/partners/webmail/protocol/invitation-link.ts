/**
 * The link with which an invited partner chooses their first password. It contains the address and a temporary password
 * for the mailbox. The mailbox is empty, since messages wait on the gateway until a password is chosen.
 */
const PATH = 'welcome';
const TOKEN = /^([\w-]{4,430})\.([\w-]{8,200})$/;

export const INVITATION_ROUTE = `/${PATH}/:token`;
export const INVITATION_TOKEN_CHARS_MAX = 430 + 1 + 200;

export function invitationLink(url: string, address: string, password: string): string {
  const encodedAddress = Buffer.from(address, 'utf8').toString('base64url');
  const encodedPassword = Buffer.from(password, 'utf8').toString('base64url');
  return `${url.replace(/\/+$/, '')}/${PATH}/${encodedAddress}.${encodedPassword}`;
}

/** Returns null for an incomplete token. */
export function readInvitation(
  token: string,
): { readonly address: string; readonly password: string } | null {
  const [, encodedAddress, encodedPassword] = TOKEN.exec(token) ?? [];
  if (encodedAddress === undefined || encodedPassword === undefined) return null;
  const [address = '', password = ''] = [encodedAddress, encodedPassword].map((text) =>
    Buffer.from(text, 'base64url').toString('utf8'),
  );
  return { address, password };
}
