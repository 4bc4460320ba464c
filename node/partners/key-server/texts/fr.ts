import type { SearchTexts } from './texts.ts';

export const FR: SearchTexts = {
  title: 'Nous écrire en mode chiffré',
  lead: 'Saisissez l’adresse mail de la personne à qui vous voulez écrire. Vous obtenez la clé dont votre logiciel de messagerie a besoin.',
  address: 'Adresse mail',
  search: 'Rechercher',
  none: 'Il n’y a pas de clé pour {address}. Vérifiez l’orthographe, ou demandez à la personne un mail signé.',
  notAnAddress: 'Veuillez saisir une adresse mail complète, par exemple nom@example.org.',
  tooMany: 'Trop de recherches viennent de votre réseau. Veuillez réessayer dans {time}.',
  unavailable: 'La recherche ne fonctionne pas en ce moment. Veuillez réessayer dans quelques minutes.',
  found: 'Clés de {address}',
  certificate: 'Certificat S/MIME',
  certificateText:
    'Pour Outlook, Apple Mail, Thunderbird et la plupart des autres. Ajoutez-le à vos contacts ou à vos certificats.',
  openPgp: 'Clé OpenPGP',
  openPgpText: 'Pour Thunderbird, GnuPG et les autres logiciels avec OpenPGP. Importez-la dans vos clés.',
  fingerprint: 'Empreinte',
  until: 'Valable jusqu’au',
  certificateFile: 'Télécharger le certificat (.cer)',
  chainFile: 'Avec tous les émetteurs (.p7b)',
  keyFile: 'Télécharger la clé (.asc)',
  authorities: 'Si votre logiciel de messagerie ne fait pas confiance à un certificat',
  authoritiesText:
    'Nos certificats sont émis par notre propre autorité. Téléchargez son certificat et importez-le comme autorité racine de confiance. Comparez d’abord l’empreinte : appelez une personne que vous connaissez chez nous.',
  authorityFile: 'Télécharger (.cer)',
};
