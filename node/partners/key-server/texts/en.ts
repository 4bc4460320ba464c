import type { SearchTexts } from './texts.ts';

export const EN: SearchTexts = {
  title: 'Send us encrypted mail',
  lead: 'Enter the mail address of the person you want to write to. You get the key that your mail program needs.',
  address: 'Mail address',
  search: 'Search',
  none: 'There is no key for {address}. Check the spelling, or ask the person to send you a signed mail.',
  notAnAddress: 'Please enter a whole mail address, such as name@example.org.',
  tooMany: 'There were too many searches from your network. Please try again in {time}.',
  unavailable: 'The search does not work right now. Please try again in a few minutes.',
  found: 'Keys of {address}',
  certificate: 'S/MIME certificate',
  certificateText:
    'For Outlook, Apple Mail, Thunderbird and most others. Add it to your contacts or certificates.',
  openPgp: 'OpenPGP key',
  openPgpText: 'For Thunderbird, GnuPG and other programs with OpenPGP. Import it into your keys.',
  fingerprint: 'Fingerprint',
  until: 'Valid until',
  certificateFile: 'Download certificate (.cer)',
  chainFile: 'With all issuers (.p7b)',
  keyFile: 'Download key (.asc)',
  authorities: 'If your mail program does not trust a certificate',
  authoritiesText:
    'Our certificates are issued by our own authority. Download its certificate and import it as a trusted root authority. First compare the fingerprint: call somebody here whom you know.',
  authorityFile: 'Download (.cer)',
};
