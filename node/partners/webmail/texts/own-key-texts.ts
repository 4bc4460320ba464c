/** What webmail says about a certificate or OpenPGP key of the partner's own. */
import type { Language } from '#domain/kernel/language.ts';
import type { OwnKeyProblem } from '#node/partners/webmail/writing/own-key.ts';

interface OwnKeyTexts {
  readonly title: string;
  /** The link to it. */
  readonly way: string;
  readonly lead: string;
  readonly file: string;
  readonly hint: string;
  readonly send: string;
  readonly doneTitle: string;
  readonly done: string;
  readonly waits: string;
  readonly problems: Readonly<Record<OwnKeyProblem, string>>;
}

export const OWN_KEY_TEXTS: Readonly<Record<Language, OwnKeyTexts>> = {
  en: {
    title: 'Encrypted mail in your own program',
    way: 'Own certificate or key',
    lead: 'If your mail program has a certificate (S/MIME) or an OpenPGP key, upload the public part here. New messages can then come encrypted to your own mailbox instead of this page.',
    file: 'Certificate or public key',
    hint: 'For example a file that ends in .cer, .crt, .pem, .p7b or .asc. Never upload a private key, such as a file that ends in .p12 or .pfx.',
    send: 'Upload',
    doneTitle: 'Thank you',
    done: 'Your certificate or key has arrived. From now on new messages can be encrypted with it and come to your own mailbox. Messages that are here stay here.',
    waits:
      'Your certificate or key is kept here and goes on by itself. New messages come here until it has arrived.',
    problems: {
      private:
        'This file contains a private key. It was not kept. Nobody but you may have it: please export the certificate or public key only.',
      unknown: 'There is no certificate or public key in this file.',
      otherAddress: 'This certificate or key is for another e-mail address than the one you signed in with.',
      expired: 'This certificate or key is not valid at the moment. Please upload the current one.',
      notForMail: 'Nothing can be encrypted with this certificate or key.',
    },
  },
  de: {
    title: 'Verschlüsselte Mail im eigenen Programm',
    way: 'Eigenes Zertifikat oder Schlüssel',
    lead: 'Wenn Ihr Mailprogramm ein Zertifikat (S/MIME) oder einen OpenPGP-Schlüssel hat, laden Sie hier den öffentlichen Teil hoch. Neue Nachrichten können dann verschlüsselt in Ihr eigenes Postfach kommen statt auf diese Seite.',
    file: 'Zertifikat oder öffentlicher Schlüssel',
    hint: 'Zum Beispiel eine Datei mit der Endung .cer, .crt, .pem, .p7b oder .asc. Laden Sie nie einen privaten Schlüssel hoch, etwa eine Datei mit der Endung .p12 oder .pfx.',
    send: 'Hochladen',
    doneTitle: 'Vielen Dank',
    done: 'Ihr Zertifikat oder Schlüssel ist angekommen. Neue Nachrichten können ab jetzt damit verschlüsselt werden und in Ihr eigenes Postfach kommen. Was hier liegt, bleibt hier.',
    waits:
      'Ihr Zertifikat oder Schlüssel ist hier aufbewahrt und geht von selbst weiter. Bis dahin kommen neue Nachrichten hierher.',
    problems: {
      private:
        'Diese Datei enthält einen privaten Schlüssel. Sie wurde nicht gespeichert. Niemand außer Ihnen darf ihn haben: Bitte exportieren Sie nur das Zertifikat oder den öffentlichen Schlüssel.',
      unknown: 'In dieser Datei ist kein Zertifikat und kein öffentlicher Schlüssel.',
      otherAddress:
        'Dieses Zertifikat oder dieser Schlüssel ist für eine andere E-Mail-Adresse als die, mit der Sie angemeldet sind.',
      expired:
        'Dieses Zertifikat oder dieser Schlüssel ist zurzeit nicht gültig. Bitte laden Sie das aktuelle hoch.',
      notForMail: 'Mit diesem Zertifikat oder Schlüssel lässt sich nichts verschlüsseln.',
    },
  },
  nl: {
    title: 'Versleutelde mail in uw eigen programma',
    way: 'Eigen certificaat of sleutel',
    lead: 'Heeft uw mailprogramma een certificaat (S/MIME) of een OpenPGP-sleutel, upload dan hier het openbare deel. Nieuwe berichten kunnen dan versleuteld in uw eigen mailbox komen in plaats van op deze pagina.',
    file: 'Certificaat of openbare sleutel',
    hint: 'Bijvoorbeeld een bestand dat eindigt op .cer, .crt, .pem, .p7b of .asc. Upload nooit een privésleutel, zoals een bestand dat eindigt op .p12 of .pfx.',
    send: 'Uploaden',
    doneTitle: 'Bedankt',
    done: 'Uw certificaat of sleutel is aangekomen. Nieuwe berichten kunnen er vanaf nu mee worden versleuteld en in uw eigen mailbox komen. Wat hier staat, blijft hier.',
    waits:
      'Uw certificaat of sleutel wordt hier bewaard en gaat vanzelf verder. Tot die tijd komen nieuwe berichten hier.',
    problems: {
      private:
        'Dit bestand bevat een privésleutel. Het is niet bewaard. Niemand anders dan u mag die hebben: exporteer alleen het certificaat of de openbare sleutel.',
      unknown: 'In dit bestand staat geen certificaat en geen openbare sleutel.',
      otherAddress:
        'Dit certificaat of deze sleutel is voor een ander e-mailadres dan waarmee u bent aangemeld.',
      expired: 'Dit certificaat of deze sleutel is nu niet geldig. Upload het huidige.',
      notForMail: 'Met dit certificaat of deze sleutel kan niets worden versleuteld.',
    },
  },
  fr: {
    title: 'E-mails chiffrés dans votre propre logiciel',
    way: 'Certificat ou clé personnels',
    lead: 'Si votre logiciel de messagerie a un certificat (S/MIME) ou une clé OpenPGP, envoyez ici sa partie publique. Les nouveaux messages pourront alors arriver chiffrés dans votre propre boîte au lieu de cette page.',
    file: 'Certificat ou clé publique',
    hint: 'Par exemple un fichier qui se termine par .cer, .crt, .pem, .p7b ou .asc. N’envoyez jamais de clé privée, comme un fichier qui se termine par .p12 ou .pfx.',
    send: 'Envoyer',
    doneTitle: 'Merci',
    done: 'Votre certificat ou votre clé est arrivé. Les nouveaux messages peuvent désormais être chiffrés avec et arriver dans votre propre boîte. Ce qui est ici reste ici.',
    waits:
      'Votre certificat ou votre clé est conservé ici et partira de lui-même. D’ici là, les nouveaux messages arrivent ici.',
    problems: {
      private:
        'Ce fichier contient une clé privée. Il n’a pas été conservé. Personne d’autre que vous ne doit l’avoir : exportez seulement le certificat ou la clé publique.',
      unknown: 'Ce fichier ne contient ni certificat ni clé publique.',
      otherAddress:
        'Ce certificat ou cette clé est pour une autre adresse e-mail que celle de votre connexion.',
      expired: 'Ce certificat ou cette clé n’est pas valide en ce moment. Envoyez l’actuel.',
      notForMail: 'On ne peut rien chiffrer avec ce certificat ou cette clé.',
    },
  },
};
