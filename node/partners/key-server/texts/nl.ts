import type { SearchTexts } from './texts.ts';

export const NL: SearchTexts = {
  title: 'Stuur ons versleutelde mail',
  lead: 'Vul het mailadres in van de persoon aan wie u wilt schrijven. U krijgt de sleutel die uw mailprogramma nodig heeft.',
  address: 'Mailadres',
  search: 'Zoeken',
  none: 'Er is geen sleutel voor {address}. Controleer de spelling, of vraag de persoon om een ondertekende mail.',
  notAnAddress: 'Vul een volledig mailadres in, bijvoorbeeld naam@example.org.',
  tooMany: 'Er is vanuit uw netwerk te vaak gezocht. Probeer het over {time} opnieuw.',
  unavailable: 'Zoeken werkt nu niet. Probeer het over een paar minuten opnieuw.',
  found: 'Sleutels van {address}',
  certificate: 'S/MIME-certificaat',
  certificateText:
    'Voor Outlook, Apple Mail, Thunderbird en de meeste andere. Voeg het toe aan uw contacten of certificaten.',
  openPgp: 'OpenPGP-sleutel',
  openPgpText: 'Voor Thunderbird, GnuPG en andere programma’s met OpenPGP. Importeer hem bij uw sleutels.',
  fingerprint: 'Vingerafdruk',
  until: 'Geldig tot',
  certificateFile: 'Certificaat downloaden (.cer)',
  chainFile: 'Met alle uitgevers (.p7b)',
  keyFile: 'Sleutel downloaden (.asc)',
  authorities: 'Als uw mailprogramma een certificaat niet vertrouwt',
  authoritiesText:
    'Onze certificaten komen van onze eigen certificeringsinstantie. Download het certificaat daarvan en importeer het als vertrouwde basiscertificeringsinstantie. Vergelijk eerst de vingerafdruk: bel iemand bij ons die u kent.',
  authorityFile: 'Downloaden (.cer)',
};
