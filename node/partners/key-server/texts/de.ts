import type { SearchTexts } from './texts.ts';

export const DE: SearchTexts = {
  title: 'Verschlüsselt an uns schreiben',
  lead: 'Geben Sie die Mailadresse der Person ein, der Sie schreiben möchten. Sie erhalten den Schlüssel, den Ihr Mailprogramm braucht.',
  address: 'Mailadresse',
  search: 'Suchen',
  none: 'Für {address} gibt es keinen Schlüssel. Prüfen Sie die Schreibweise, oder bitten Sie die Person um eine signierte Mail.',
  notAnAddress: 'Bitte geben Sie eine vollständige Mailadresse ein, zum Beispiel name@example.org.',
  tooMany: 'Aus Ihrem Netz wurde zu oft gesucht. Bitte versuchen Sie es in {time} noch einmal.',
  unavailable: 'Die Suche geht gerade nicht. Bitte versuchen Sie es in einigen Minuten noch einmal.',
  found: 'Schlüssel von {address}',
  certificate: 'S/MIME-Zertifikat',
  certificateText:
    'Für Outlook, Apple Mail, Thunderbird und die meisten anderen. Fügen Sie es Ihren Kontakten oder Zertifikaten hinzu.',
  openPgp: 'OpenPGP-Schlüssel',
  openPgpText:
    'Für Thunderbird, GnuPG und andere Programme mit OpenPGP. Importieren Sie ihn in Ihre Schlüssel.',
  fingerprint: 'Fingerabdruck',
  until: 'Gültig bis',
  certificateFile: 'Zertifikat herunterladen (.cer)',
  chainFile: 'Mit allen Ausstellern (.p7b)',
  keyFile: 'Schlüssel herunterladen (.asc)',
  authorities: 'Wenn Ihr Mailprogramm einem Zertifikat nicht vertraut',
  authoritiesText:
    'Unsere Zertifikate stellt unsere eigene Zertifizierungsstelle aus. Laden Sie deren Zertifikat herunter und importieren Sie es als vertrauenswürdige Stammzertifizierungsstelle. Vergleichen Sie vorher den Fingerabdruck: Rufen Sie jemanden bei uns an, den Sie kennen.',
  authorityFile: 'Herunterladen (.cer)',
};
