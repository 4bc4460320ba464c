/** What the reader is told about a mail's protection, in one report. One table, so that its languages stand side by side. */

import type { Language } from '#domain/kernel/language.ts';
import type { LeftClosed, SignatureProblem, TimeStampReport } from './verdict.ts';
import type { WrittenIn } from './written-in.ts';

export interface StatusTexts {
  readonly opened: string;
  readonly notOpened: string;
  readonly partOpened: string;
  readonly partNotOpened: string;
  /** Behind `notOpened`: the rule book's switch for its cipher is off. */
  readonly weakCipher: string;
  /** Behind `notOpened`: this gateway has no such method. */
  readonly unknownCipher: string;
  readonly notAuthenticated: string;
  readonly valid: string;
  /** The mail domain whose gateway signed for its sender. */
  readonly byGateway: string;
  /** Behind `valid` and `byGateway`. */
  readonly revocationUnchecked: string;
  /** Nothing is wrong with the signature, but neither a CRL nor an OCSP response was available. */
  readonly revocationUnknown: string;
  readonly notVerified: string;
  readonly notCheckable: string;
  readonly noSignature: string;
  readonly weak: string;
  /** `{signer}` is its address and name, `{from}` the address that the mail says it is from. */
  readonly partSigned: string;
  readonly signedApart: string;
  readonly signedAround: string;
  readonly onBehalf: string;
  /** What the time stamp in it says; `{at}` is a time in UTC. */
  readonly timeStamp: Record<TimeStampReport['outcome'], string>;
  /** Behind that. */
  readonly revokedLater: string;
  /** Left as it came; the reason follows. */
  readonly left: Record<LeftClosed['what'], string>;
  readonly whyLeft: Record<LeftClosed['why'], string>;
  readonly problems: Record<SignatureProblem, string>;
  /** Before the names of key files. */
  readonly takenOut: string;
  readonly writtenIn: Record<WrittenIn['place'], string>;
  /** What a conversion could not carry over. The labels of the buttons follow `votingOptions` and `vote`. */
  readonly converted: Record<
    'disarmed' | 'signatureRemoved' | 'outlookOnly' | 'votingOptions' | 'vote',
    string
  >;
}

export const STATUS_TEXTS: Record<Language, StatusTexts> = {
  en: {
    converted: {
      disarmed:
        'The mail gateway disabled links, remote images and active content because it cannot rule out that this message was altered in transit. The original content is attached as a text file.',
      signatureRemoved:
        'The mail gateway converted signed content so that it can be delivered and displayed. The original with its signature is attached as signed-original.',
      outlookOnly:
        'This message uses features that only Outlook can display. The original is attached as winmail.dat.',
      votingOptions: 'Voting options:',
      vote: 'Vote:',
    },
    writtenIn: {
      webmail:
        'Written in webmail by {address}, signed in there with a password. The message came protected.',
      portal:
        'Written in the reply portal by {address}, signed in there with a password. The message came protected.',
    },
    takenOut: 'Key files that the gateway keeps and took out of the message:',
    opened: 'The message was encrypted.',
    notOpened: 'The message is encrypted and could not be decrypted here.',
    partOpened: 'A part of the message was encrypted.',
    partNotOpened: 'A part of the message is encrypted and could not be decrypted here.',
    weakCipher:
      'Its encryption method is so weak that the gateway does not open it. Your administrator can allow it.',
    unknownCipher: 'The gateway does not know its encryption method: {method}.',
    notAuthenticated: 'Its encryption does not protect against changes.',
    valid: 'Valid signature of the sender:',
    byGateway: 'Signed by the gateway of {domain}, not by the sender in person.',
    revocationUnchecked: 'Its issuer does not say whether the certificate was revoked.',
    revocationUnknown:
      'The signature of {signer} could not be confirmed: the revocation status of the certificate could not be checked.',
    notVerified: 'The signature is NOT valid:',
    notCheckable: 'The signature could NOT be checked:',
    noSignature: 'The message is not signed.',
    weak: 'Weak algorithms:',
    partSigned: 'Only a part of the message is signed, by {signer}; the rest may be from anybody.',
    signedApart: 'Each part of the message is signed by {signer}, but not the message as a whole.',
    signedAround:
      'Signed outside the encryption by {signer}. This signature is intact, but does not prove who wrote the text.',
    onBehalf: 'Signed by {signer}, sent on behalf of {from}, who did not sign it.',
    timeStamp: {
      valid: 'Signed by {at} at the latest, says the time stamp of {authority}.',
      'not-trusted': 'The time stamp in the signature is by {authority}, which is not trusted here.',
      wrong: 'The time stamp in the signature is NOT valid.',
    },
    revokedLater: 'The certificate was revoked after that, on {at}.',
    left: {
      encrypted: 'An encrypted part of the message was left closed:',
      signed: 'The signature of a part of the message was not checked:',
    },
    whyLeft: {
      'beside-html': 'the message also has HTML that could send this text to a stranger',
      'in-html': 'it stands in HTML text',
      'attached-mail': 'it belongs to an attached message',
      quoted: 'it is of somebody whose key is not known here, for example in quoted text',
      form: 'the gateway does not open this form',
    },
    problems: {
      'bytes-altered': 'the message was changed after signing',
      'no-signer': 'the signature does not say who signed',
      'several-signers': 'there are several signers',
      'embedded-and-detached': 'the signature holds a second content',
      'signer-certificate-missing': "the signer's certificate is missing",
      'signer-key-unknown': "the signer's key is not known here",
      'not-trusted': 'the signer is not trusted here',
      'issuer-unavailable': 'the CA certificate could not be downloaded',
      expired: 'the certificate or key was not valid at that time',
      'future-dated': "it is dated in the future; the sender's clock may be wrong",
      revoked: 'the certificate or key is revoked',
      'revocation-unknown': 'it is not known whether the certificate is revoked',
      'wrong-usage': 'the certificate is not for signing mail',
      'address-mismatch': 'the signer is not the sender',
      'gateway-not-trusted':
        "it names the gateway of the sender's domain, which is not trusted here for this domain",
      'from-ambiguous': 'it is not clear who the sender is',
      'around-encryption': 'it was added outside the encryption, so the signer may not know the text',
      'part-only': 'only a part of the message is signed',
      'signed-apart': 'each part is signed by itself, not the message as a whole',
      'weak-algorithm': 'it was made with a weak algorithm',
      'forbidden-algorithm': 'it was made with an unsafe algorithm',
      malformed: 'the signature cannot be read',
      unsupported: 'this kind of signature is not supported',
    },
  },
  de: {
    converted: {
      disarmed:
        'Das Mail-Gateway hat Links, externe Bilder und aktive Inhalte deaktiviert, weil es nicht ausschließen kann, dass diese Nachricht unterwegs verändert wurde. Der Originalinhalt ist als Textdatei angehängt.',
      signatureRemoved:
        'Das Mail-Gateway hat signierte Inhalte umgewandelt, damit sie zugestellt und angezeigt werden können. Das Original mit seiner Signatur ist als signed-original angehängt.',
      outlookOnly:
        'Diese Nachricht nutzt Funktionen, die nur Outlook anzeigen kann. Das Original ist als winmail.dat angehängt.',
      votingOptions: 'Abstimmungsoptionen:',
      vote: 'Abgegebene Stimme:',
    },
    writtenIn: {
      webmail:
        'Im Webmail geschrieben von {address}, dort mit Passwort angemeldet. Die Nachricht kam geschützt.',
      portal:
        'Im Antwortportal geschrieben von {address}, dort mit Passwort angemeldet. Die Nachricht kam geschützt.',
    },
    takenOut: 'Schlüsseldateien, die das Gateway aufbewahrt und aus der Nachricht entfernt hat:',
    opened: 'Die Nachricht war verschlüsselt.',
    notOpened: 'Die Nachricht ist verschlüsselt und konnte hier nicht entschlüsselt werden.',
    partOpened: 'Ein Teil der Nachricht war verschlüsselt.',
    partNotOpened: 'Ein Teil der Nachricht ist verschlüsselt und konnte hier nicht entschlüsselt werden.',
    weakCipher:
      'Ihr Verschlüsselungsverfahren ist so schwach, dass das Gateway sie nicht öffnet. Ihr Administrator kann es zulassen.',
    unknownCipher: 'Das Gateway kennt ihr Verschlüsselungsverfahren nicht: {method}.',
    notAuthenticated: 'Ihre Verschlüsselung schützt nicht vor Änderungen.',
    valid: 'Gültige Signatur des Absenders:',
    byGateway: 'Signiert vom Gateway von {domain}, nicht vom Absender persönlich.',
    revocationUnchecked: 'Ob das Zertifikat widerrufen wurde, teilt der Aussteller nicht mit.',
    revocationUnknown:
      'Die Signatur von {signer} konnte nicht bestätigt werden: Der Sperrstatus des Zertifikats ließ sich nicht prüfen.',
    notVerified: 'Die Signatur ist NICHT gültig:',
    notCheckable: 'Die Signatur konnte NICHT geprüft werden:',
    noSignature: 'Die Nachricht ist nicht signiert.',
    weak: 'Schwache Verfahren:',
    partSigned: 'Nur ein Teil der Nachricht ist signiert, von {signer}; der Rest kann von jedem stammen.',
    signedApart: 'Jeder Teil der Nachricht ist von {signer} signiert, aber nicht die Nachricht als Ganzes.',
    signedAround:
      'Außerhalb der Verschlüsselung signiert von {signer}. Diese Signatur ist intakt, belegt aber nicht, wer den Text verfasst hat.',
    onBehalf: 'Signiert von {signer}, gesendet im Auftrag von {from}; von dort stammt die Signatur nicht.',
    timeStamp: {
      valid: 'Signiert spätestens am {at}, das belegt der Zeitstempel von {authority}.',
      'not-trusted':
        'Der Zeitstempel in der Signatur ist von {authority}; dieser Stelle wird hier nicht vertraut.',
      wrong: 'Der Zeitstempel in der Signatur ist NICHT gültig.',
    },
    revokedLater: 'Das Zertifikat wurde erst danach widerrufen, am {at}.',
    left: {
      encrypted: 'Ein verschlüsselter Teil der Nachricht blieb geschlossen:',
      signed: 'Die Signatur eines Teils der Nachricht wurde nicht geprüft:',
    },
    whyLeft: {
      'beside-html': 'die Nachricht hat auch HTML, das diesen Text an Fremde senden könnte',
      'in-html': 'er steht in einem HTML-Text',
      'attached-mail': 'er gehört zu einer angehängten Nachricht',
      quoted: 'sie ist von jemandem, dessen Schlüssel hier nicht bekannt ist, zum Beispiel in zitiertem Text',
      form: 'diese Form öffnet das Gateway nicht',
    },
    problems: {
      'bytes-altered': 'die Nachricht wurde nach dem Signieren geändert',
      'no-signer': 'die Signatur sagt nicht, wer signiert hat',
      'several-signers': 'es gibt mehrere Unterzeichner',
      'embedded-and-detached': 'die Signatur enthält einen zweiten Inhalt',
      'signer-certificate-missing': 'das Zertifikat des Unterzeichners fehlt',
      'signer-key-unknown': 'der Schlüssel des Unterzeichners ist hier nicht bekannt',
      'not-trusted': 'dem Unterzeichner wird hier nicht vertraut',
      'issuer-unavailable': 'das CA-Zertifikat ließ sich nicht herunterladen',
      expired: 'Zertifikat oder Schlüssel war zu dieser Zeit nicht gültig',
      'future-dated': 'sie ist auf die Zukunft datiert; möglicherweise geht die Uhr des Absenders falsch',
      revoked: 'Zertifikat oder Schlüssel ist widerrufen',
      'revocation-unknown': 'es ist nicht bekannt, ob das Zertifikat widerrufen ist',
      'wrong-usage': 'das Zertifikat ist nicht zum Signieren von Mail bestimmt',
      'address-mismatch': 'der Unterzeichner ist nicht der Absender',
      'gateway-not-trusted':
        'sie nennt das Gateway der Domain des Absenders, dem hier für diese Domain nicht vertraut wird',
      'from-ambiguous': 'es ist nicht eindeutig, wer der Absender ist',
      'around-encryption':
        'sie liegt außen um die Verschlüsselung, der Unterzeichner muss den Text nicht kennen',
      'part-only': 'nur ein Teil der Nachricht ist signiert',
      'signed-apart': 'jeder Teil ist für sich signiert, nicht die Nachricht als Ganzes',
      'weak-algorithm': 'sie wurde mit einem schwachen Verfahren erstellt',
      'forbidden-algorithm': 'sie wurde mit einem unsicheren Verfahren erstellt',
      malformed: 'die Signatur ist nicht lesbar',
      unsupported: 'diese Art von Signatur wird nicht unterstützt',
    },
  },
  nl: {
    converted: {
      disarmed:
        'De mailgateway heeft links, externe afbeeldingen en actieve inhoud uitgeschakeld, omdat niet is uit te sluiten dat dit bericht onderweg is gewijzigd. De oorspronkelijke inhoud is als tekstbestand bijgevoegd.',
      signatureRemoved:
        'De mailgateway heeft ondertekende inhoud omgezet, zodat deze kan worden bezorgd en weergegeven. Het origineel met de handtekening is bijgevoegd als signed-original.',
      outlookOnly:
        'Dit bericht gebruikt functies die alleen Outlook kan weergeven. Het origineel is bijgevoegd als winmail.dat.',
      votingOptions: 'Stemopties:',
      vote: 'Uitgebrachte stem:',
    },
    writtenIn: {
      webmail:
        'In webmail geschreven door {address}, daar aangemeld met wachtwoord. Het bericht kwam beveiligd binnen.',
      portal:
        'In het antwoordportaal geschreven door {address}, daar aangemeld met wachtwoord. Het bericht kwam beveiligd binnen.',
    },
    takenOut: 'Sleutelbestanden die de gateway bewaart en uit het bericht heeft gehaald:',
    opened: 'Het bericht was versleuteld.',
    notOpened: 'Het bericht is versleuteld en kon hier niet worden ontsleuteld.',
    partOpened: 'Een deel van het bericht was versleuteld.',
    partNotOpened: 'Een deel van het bericht is versleuteld en kon hier niet worden ontsleuteld.',
    weakCipher:
      'De versleutelmethode is zo zwak dat de gateway het bericht niet opent. Uw beheerder kan de methode toestaan.',
    unknownCipher: 'De gateway kent de versleutelmethode niet: {method}.',
    notAuthenticated: 'De versleuteling beschermt niet tegen wijzigingen.',
    valid: 'Geldige handtekening van de afzender:',
    byGateway: 'Ondertekend door de gateway van {domain}, niet door de afzender zelf.',
    revocationUnchecked: 'De uitgever deelt niet mee of het certificaat is ingetrokken.',
    revocationUnknown:
      'De handtekening van {signer} kon niet worden bevestigd: de intrekkingsstatus van het certificaat kon niet worden gecontroleerd.',
    notVerified: 'De handtekening is NIET geldig:',
    notCheckable: 'De handtekening kon NIET worden gecontroleerd:',
    noSignature: 'Het bericht is niet ondertekend.',
    weak: 'Zwakke algoritmen:',
    partSigned:
      'Slechts een deel van het bericht is ondertekend, door {signer}; de rest kan van iedereen komen.',
    signedApart: 'Elk deel van het bericht is ondertekend door {signer}, maar niet het bericht als geheel.',
    signedAround:
      'Buiten de versleuteling ondertekend door {signer}. Deze handtekening is intact, maar bewijst niet wie de tekst heeft geschreven.',
    onBehalf: 'Ondertekend door {signer}, verzonden namens {from}, die het niet heeft ondertekend.',
    timeStamp: {
      valid: 'Ondertekend uiterlijk op {at}, zegt het tijdstempel van {authority}.',
      'not-trusted': 'Het tijdstempel in de handtekening is van {authority}, die hier niet wordt vertrouwd.',
      wrong: 'Het tijdstempel in de handtekening is NIET geldig.',
    },
    revokedLater: 'Het certificaat is pas daarna ingetrokken, op {at}.',
    left: {
      encrypted: 'Een versleuteld deel van het bericht bleef gesloten:',
      signed: 'De handtekening van een deel van het bericht is niet gecontroleerd:',
    },
    whyLeft: {
      'beside-html': 'het bericht heeft ook HTML die deze tekst naar vreemden kan sturen',
      'in-html': 'het staat in een HTML-tekst',
      'attached-mail': 'het hoort bij een bijgevoegd bericht',
      quoted: 'ze is van iemand van wie de sleutel hier niet bekend is, bijvoorbeeld in aangehaalde tekst',
      form: 'de gateway opent deze vorm niet',
    },
    problems: {
      'bytes-altered': 'het bericht is na het ondertekenen gewijzigd',
      'no-signer': 'de handtekening zegt niet wie heeft ondertekend',
      'several-signers': 'er zijn meerdere ondertekenaars',
      'embedded-and-detached': 'de handtekening bevat een tweede inhoud',
      'signer-certificate-missing': 'het certificaat van de ondertekenaar ontbreekt',
      'signer-key-unknown': 'de sleutel van de ondertekenaar is hier niet bekend',
      'not-trusted': 'de ondertekenaar wordt hier niet vertrouwd',
      'issuer-unavailable': 'het CA-certificaat kon niet worden gedownload',
      expired: 'het certificaat of de sleutel was op dat moment niet geldig',
      'future-dated': 'de datum ligt in de toekomst; mogelijk loopt de klok van de afzender voor',
      revoked: 'het certificaat of de sleutel is ingetrokken',
      'revocation-unknown': 'het is niet bekend of het certificaat is ingetrokken',
      'wrong-usage': 'het certificaat is niet bedoeld om mail te ondertekenen',
      'address-mismatch': 'de ondertekenaar is niet de afzender',
      'gateway-not-trusted':
        'die noemt de gateway van het domein van de afzender, die hier niet voor dit domein wordt vertrouwd',
      'from-ambiguous': 'het is niet duidelijk wie de afzender is',
      'around-encryption':
        'die ligt buiten om de versleuteling, de ondertekenaar hoeft de tekst niet te kennen',
      'part-only': 'alleen een deel van het bericht is ondertekend',
      'signed-apart': 'elk deel is apart ondertekend, niet het bericht als geheel',
      'weak-algorithm': 'die is met een zwak algoritme gemaakt',
      'forbidden-algorithm': 'die is met een onveilig algoritme gemaakt',
      malformed: 'de handtekening is niet leesbaar',
      unsupported: 'dit soort handtekening wordt niet ondersteund',
    },
  },
  fr: {
    converted: {
      disarmed:
        'La passerelle de messagerie a désactivé les liens, les images distantes et le contenu actif, car elle ne peut pas exclure que ce message ait été modifié en cours de route. Le contenu d’origine est joint sous forme de fichier texte.',
      signatureRemoved:
        'La passerelle de messagerie a converti un contenu signé afin qu’il puisse être remis et affiché. L’original avec sa signature est joint sous le nom signed-original.',
      outlookOnly:
        'Ce message utilise des fonctions que seul Outlook peut afficher. L’original est joint sous le nom winmail.dat.',
      votingOptions: 'Options de vote :',
      vote: 'Vote :',
    },
    writtenIn: {
      webmail:
        'Écrit dans le webmail par {address}, après connexion par mot de passe. Le message est arrivé protégé.',
      portal:
        'Écrit dans le portail de réponse par {address}, après connexion par mot de passe. Le message est arrivé protégé.',
    },
    takenOut: 'Fichiers de clés que la passerelle conserve et a retirés du message :',
    opened: 'Le message était chiffré.',
    notOpened: 'Le message est chiffré et n’a pas pu être déchiffré ici.',
    partOpened: 'Une partie du message était chiffrée.',
    partNotOpened: 'Une partie du message est chiffrée et n’a pas pu être déchiffrée ici.',
    weakCipher:
      'Sa méthode de chiffrement est si faible que la passerelle ne l’ouvre pas. Votre administrateur peut l’autoriser.',
    unknownCipher: 'La passerelle ne connaît pas sa méthode de chiffrement : {method}.',
    notAuthenticated: 'Son chiffrement ne protège pas contre les modifications.',
    valid: 'Signature valide de l’expéditeur :',
    byGateway: 'Signé par la passerelle de {domain}, pas par l’expéditeur lui-même.',
    revocationUnchecked: 'L’émetteur n’indique pas si le certificat a été révoqué.',
    revocationUnknown:
      'La signature de {signer} n’a pas pu être confirmée : l’état de révocation du certificat n’a pas pu être vérifié.',
    notVerified: 'La signature n’est PAS valide :',
    notCheckable: 'La signature n’a PAS pu être vérifiée :',
    noSignature: 'Le message n’est pas signé.',
    weak: 'Algorithmes faibles :',
    partSigned:
      'Seule une partie du message est signée, par {signer} ; le reste peut venir de n’importe qui.',
    signedApart: 'Chaque partie du message est signée par {signer}, mais pas le message entier.',
    signedAround:
      'Signé hors du chiffrement par {signer}. Cette signature est intacte, mais ne prouve pas qui a écrit le texte.',
    onBehalf: 'Signé par {signer}, envoyé au nom de {from}, qui ne l’a pas signé.',
    timeStamp: {
      valid: 'Signé au plus tard le {at}, d’après l’horodatage de {authority}.',
      'not-trusted': 'L’horodatage dans la signature est de {authority}, qui n’est pas de confiance ici.',
      wrong: 'L’horodatage dans la signature n’est PAS valide.',
    },
    revokedLater: 'Le certificat n’a été révoqué qu’ensuite, le {at}.',
    left: {
      encrypted: 'Une partie chiffrée du message est restée fermée :',
      signed: 'La signature d’une partie du message n’a pas été vérifiée :',
    },
    whyLeft: {
      'beside-html': 'le message contient aussi du HTML qui pourrait envoyer ce texte à un tiers',
      'in-html': 'elle se trouve dans un texte HTML',
      'attached-mail': 'elle appartient à un message joint',
      quoted: 'elle est de quelqu’un dont la clé n’est pas connue ici, par exemple dans un texte cité',
      form: 'la passerelle n’ouvre pas cette forme',
    },
    problems: {
      'bytes-altered': 'le message a été modifié après la signature',
      'no-signer': 'la signature ne dit pas qui a signé',
      'several-signers': 'il y a plusieurs signataires',
      'embedded-and-detached': 'la signature contient un second contenu',
      'signer-certificate-missing': 'le certificat du signataire manque',
      'signer-key-unknown': 'la clé du signataire n’est pas connue ici',
      'not-trusted': 'le signataire n’est pas de confiance ici',
      'issuer-unavailable': 'le certificat de l’AC n’a pas pu être téléchargé',
      expired: 'le certificat ou la clé n’était pas valide à ce moment',
      'future-dated': 'elle est datée dans le futur ; l’horloge de l’expéditeur est peut-être déréglée',
      revoked: 'le certificat ou la clé est révoqué',
      'revocation-unknown': 'on ne sait pas si le certificat est révoqué',
      'wrong-usage': 'le certificat n’est pas destiné à signer des messages',
      'address-mismatch': 'le signataire n’est pas l’expéditeur',
      'gateway-not-trusted':
        'elle nomme la passerelle du domaine de l’expéditeur, qui n’est pas de confiance ici pour ce domaine',
      'from-ambiguous': 'on ne sait pas clairement qui est l’expéditeur',
      'around-encryption': 'elle n’entoure que le chiffrement, son signataire peut ignorer le texte',
      'part-only': 'seule une partie du message est signée',
      'signed-apart': 'chaque partie est signée séparément, pas le message entier',
      'weak-algorithm': 'elle a été faite avec un algorithme faible',
      'forbidden-algorithm': 'elle a été faite avec un algorithme non sûr',
      malformed: 'la signature est illisible',
      unsupported: 'ce type de signature n’est pas pris en charge',
    },
  },
};
