/** `sealgate people publish-certificates`: certificates of our people into the directory of the company. */
import type { CertificatesPreview, Some } from '#node/admin/features/users/directory/directory-types.ts';
import { type Command, needed, printable } from './command.ts';
import { directoryServer } from './directory-commands.ts';

export const publishCertificates: Command = {
  usage:
    'people publish-certificates SERVER --user DN --password-file FILE [--base DN] [--filter FILTER] [--authority FILE] [--start-tls] [--outlook] [--yes --reason TEXT]',
  does: 'shows which certificates of your people a directory server lacks; --yes: writes them',
  options: ['user', 'password-file', 'base', 'filter', 'authority', 'reason'],
  switches: ['start-tls', 'outlook', 'yes'],
  async run(context) {
    const { admin, options, print } = context;
    const request = { ...directoryServer(context), alsoSmime: options.outlook === true };
    if (!options.yes) {
      const preview = await admin.change<CertificatesPreview>('directory.certificates', request);
      print(preview, [
        ...publishedLines(preview),
        'Nothing is changed yet. To write them: --yes --reason TEXT',
      ]);
      return true;
    }
    const reason = needed(context, 'reason');
    const done = await admin.change<CertificatesPreview>('directory.writeCertificates', {
      ...request,
      reason,
    });
    print(done, [...publishedLines(done), 'written']);
    return done.refused.count === 0;
  },
};

export function publishedLines({ added, removed, absent, hidden, refused }: CertificatesPreview): string[] {
  const several = ({ count, first }: Some<string>, word: string): string[] => [
    ...first.map((one) => `${word}  ${one}`),
    ...(count > first.length ? [`${word}  and ${count - first.length} more`] : []),
  ];
  return [
    `${added.count} get a certificate, ${removed.count} lose one of yours that has ended`,
    ...several(added, 'new'),
    ...several(removed, 'ended'),
    ...several(absent, 'not in the directory'),
    ...several(hidden, 'Outlook takes another certificate first (userSMIMECertificate)'),
    ...several(refused, 'refused'),
  ].map(printable);
}
