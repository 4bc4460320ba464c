/** The mails about certificates and keys that end soon: to who looks after the gateway, and to their owners. */
import type { Language } from '#domain/kernel/language.ts';

interface EndingTexts {
  readonly subject: (count: number) => string;
  readonly yours: string;
  readonly partners: string;
  readonly where: string;
}

export const ENDING_TEXTS: Readonly<Record<Language, EndingTexts>> = {
  en: {
    subject: (count) => `E-mail gateway: certificates that end soon (${count})`,
    yours: 'The gateway cannot renew these by itself:',
    partners: 'Certificates of partners. Their next signed mail brings the new one; otherwise ask for it:',
    where: 'What to do: on the admin page, Keys & certificates, Ending. Each one is told once.',
  },
  de: {
    subject: (count) => `E-Mail-Gateway: Zertifikate, die bald ablaufen (${count})`,
    yours: 'Diese kann das Gateway nicht selbst erneuern:',
    partners:
      'Zertifikate von Partnern. Deren nächste signierte Mail bringt das neue; sonst fragen Sie danach:',
    where:
      'Was zu tun ist, steht auf der Verwaltungsseite unter Schlüssel & Zertifikate, Läuft ab. Jedes wird einmal gemeldet.',
  },
  nl: {
    subject: (count) => `E-mailgateway: certificaten die binnenkort aflopen (${count})`,
    yours: 'Deze kan de gateway niet zelf vernieuwen:',
    partners:
      'Certificaten van partners. Hun volgende ondertekende mail brengt het nieuwe; vraag er anders om:',
    where:
      'Wat u moet doen, staat op de beheerpagina bij Sleutels & certificaten, Loopt af. Elk wordt één keer gemeld.',
  },
  fr: {
    subject: (count) => `Passerelle e-mail : certificats qui expirent bientôt (${count})`,
    yours: 'La passerelle ne peut pas renouveler elle-même :',
    partners:
      'Certificats de partenaires. Leur prochain message signé apporte le nouveau ; sinon, demandez-le :',
    where:
      'Ce qu’il faut faire se trouve dans la page d’administration. Chaque certificat est signalé une fois.',
  },
};

interface OwnerTexts {
  readonly subject: string;
  readonly what: string;
  readonly certificate: string;
  readonly key: string;
  readonly next: string;
}

/** To the owner of a certificate or key that the gateway cannot renew. */
export const OWNER_TEXTS: Readonly<Record<Language, OwnerTexts>> = {
  en: {
    subject: 'Your certificate for e-mail ends soon',
    what: 'The e-mail gateway cannot renew this by itself:',
    certificate: 'S/MIME certificate',
    key: 'OpenPGP key',
    next: 'Get the next one where this one came from, in time, and give it to your administrator. After the day above, partners can no longer encrypt with it, and it signs no more mail.',
  },
  de: {
    subject: 'Ihr Zertifikat für E-Mail läuft bald ab',
    what: 'Das kann das E-Mail-Gateway nicht selbst erneuern:',
    certificate: 'S/MIME-Zertifikat',
    key: 'OpenPGP-Schlüssel',
    next: 'Besorgen Sie rechtzeitig das nächste dort, woher dieses kam, und geben Sie es Ihrer Administration. Nach dem genannten Tag können Partner nicht mehr damit verschlüsseln, und es signiert keine Mail mehr.',
  },
  nl: {
    subject: 'Uw certificaat voor e-mail loopt binnenkort af',
    what: 'Dit kan de e-mailgateway niet zelf vernieuwen:',
    certificate: 'S/MIME-certificaat',
    key: 'OpenPGP-sleutel',
    next: 'Haal op tijd het volgende waar dit vandaan kwam, en geef het aan uw beheerder. Na de genoemde dag kunnen partners er niet meer mee versleutelen, en het ondertekent geen mail meer.',
  },
  fr: {
    subject: 'Votre certificat pour les e-mails expire bientôt',
    what: 'La passerelle e-mail ne peut pas le renouveler elle-même :',
    certificate: 'certificat S/MIME',
    key: 'clé OpenPGP',
    next: 'Procurez-vous à temps le suivant là d’où vient celui-ci, et donnez-le à votre administrateur. Après ce jour, vos partenaires ne peuvent plus l’utiliser pour chiffrer, et il ne signe plus de messages.',
  },
};
