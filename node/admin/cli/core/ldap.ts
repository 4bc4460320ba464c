/** Options for reaching an LDAP server. */

import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { flag, option, requireOption, type Values } from './command.ts';
import { serverCaFile } from './values.ts';

export const ldapOptions = {
  user: option('DN', 'Bind as this user; requires --password-file'),
  passwordFile: option('FILE', "File that contains the user's password"),
  base: option('DN', 'Search base', ''),
  filter: option('FILTER', 'Search filter', ''),
  startTls: flag('Use STARTTLS on an ldap:// connection'),
  caFile: serverCaFile,
};

export const readLdapCredentials = ({
  user,
  passwordFile,
}: Pick<Values<typeof ldapOptions>, 'user' | 'passwordFile'>) =>
  user === undefined
    ? null
    : { dn: user, password: readPasswordFile(requireOption(passwordFile, 'password-file')) };

export const toLdapConnection = (input: Values<typeof ldapOptions> & { server: string }) => ({
  server: input.server,
  startTls: input.startTls,
  authority: input.caFile ?? null,
  user: readLdapCredentials(input),
  base: input.base,
  filter: input.filter,
});
