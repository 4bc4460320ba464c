/** `sealgate users publish-certificates`: writes users' certificates to an LDAP server. */

import { arg, command, flag, optionalReason } from '../core/command.ts';
import { ldapOptions, toLdapConnection } from '../core/ldap.ts';
import { formatPublication } from './directory-output.ts';
import { yes } from './users-import.ts';

export const publishCommand = command({
  summary: "Preview or write users' certificates to an LDAP server",
  args: { server: arg('SERVER') },
  options: {
    ...ldapOptions,
    outlook: flag('Also write userSMIMECertificate, which Outlook prefers'),
    yes,
    reason: optionalReason,
  },
  async run({ api, print }, input) {
    const request = { ...toLdapConnection(input), alsoSmime: input.outlook };
    if (!input.yes) {
      const preview = await api.directory.certificates.mutate(request);
      print(preview, formatPublication(preview), 'Nothing has been changed. To write them, add: --yes');
      return true;
    }
    const result = await api.directory.writeCertificates.mutate({
      ...request,
      reason: input.reason,
    });
    print(result, formatPublication(result), 'written');
    return result.refused.count === 0;
  },
});
