/**
 * The link with which an invited partner chooses their first password. It contains the address and a temporary password
 * for the mailbox. The mailbox is empty, since messages wait on the gateway until a password is chosen.
 */
const PATH = 'welcome';
/** Both in base64url. */
const ADDRESS_CHARS_MAX = 430;
const PASSWORD_CHARS_MAX = 200;
const TOKEN = new RegExp(String.raw`^([\w-]{4,${ADDRESS_CHARS_MAX}})\.([\w-]{8,${PASSWORD_CHARS_MAX}})$`);

export const INVITATION_ROUTE = `/${PATH}/:token`;
export const INVITATION_TOKEN_CHARS_MAX = ADDRESS_CHARS_MAX + '.'.length + PASSWORD_CHARS_MAX;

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
  const decode = (text: string): string => Buffer.from(text, 'base64url').toString('utf8');
  return { address: decode(encodedAddress), password: decode(encodedPassword) };
}
