/** What the pages of webmail say about the second step behind the password. `{name}` is filled in by the page. */
import type { Language } from '#domain/kernel/language.ts';

interface SecondFactorTexts {
  readonly stepTitle: string;
  readonly appLead: string;
  readonly recoveryLead: string;
  /** When all of that is lost. */
  readonly allLost: string;
  readonly mailLead: string;
  readonly mailAway: string;
  readonly code: string;
  readonly wrong: string;
  readonly usePasskey: string;
  readonly needsScript: string;
  readonly passkeyFailed: string;
  readonly title: string;
  readonly lead: string;
  readonly app: string;
  readonly appOff: string;
  readonly since: string;
  readonly setUpApp: string;
  readonly scanLead: string;
  readonly qrCode: string;
  readonly typedKey: string;
  readonly codeOfApp: string;
  readonly finish: string;
  readonly appWrong: string;
  readonly passkeys: string;
  readonly passkeysLead: string;
  readonly addPasskey: string;
  readonly remove: string;
  readonly removeLead: string;
  readonly recoveryTitle: string;
  readonly recoveryLeft: string;
  readonly newRecovery: string;
  readonly recoveryShown: string;
  readonly written: string;
}

export const SECOND_FACTOR_TEXTS: Readonly<Record<Language, SecondFactorTexts>> = {
  en: {
    stepTitle: 'One more step',
    appLead:
      'Enter the six digits that your authenticator app shows. If you do not have it any more, enter one of your recovery codes.',
    recoveryLead: 'If you do not have your passkey any more, enter one of your recovery codes.',
    allLost:
      'If you have lost all of this, please call whoever writes to you here: the second step can be removed there.',
    mailLead: 'You are getting a mail with a code of eight digits. The code works for ten minutes.',
    mailAway:
      'The mail with your code cannot be sent at the moment. It comes as soon as possible. If it takes longer than ten minutes, please sign in again.',
    code: 'Code',
    wrong: 'That code does not work. Please check it and try again.',
    usePasskey: 'Continue with the passkey',
    needsScript: 'Passkeys need JavaScript, which is off or not supported in this browser.',
    passkeyFailed: 'That did not work. Please try again.',
    title: 'Second step when you sign in',
    lead: 'With a second step, nobody can sign in with your password alone.',
    app: 'Authenticator app',
    appOff: 'An app on your phone shows a new code every thirty seconds.',
    since: 'In use since {date}.',
    setUpApp: 'Set up the app',
    scanLead: 'Scan this code with the app. If you cannot scan it, enter the key by hand.',
    qrCode: 'QR code for the authenticator app',
    typedKey: 'Key',
    codeOfApp: 'Six digits that the app shows now',
    finish: 'Finish',
    appWrong: 'These are not the digits that the app shows now. Check that the clock of your phone is right.',
    passkeys: 'Passkeys',
    passkeysLead: 'You confirm with your fingerprint, your face or a security key.',
    addPasskey: 'Add a passkey',
    remove: 'Remove',
    removeLead: 'Enter your password to remove it.',
    recoveryTitle: 'Recovery codes',
    recoveryLeft: '{count} codes are left. Each works once when you have lost your phone or passkey.',
    newRecovery: 'Make new codes',
    recoveryShown:
      'Write these codes down or print them now. They are not shown again. Each works once when you have lost your phone or passkey.',
    written: 'I have written them down',
  },
  de: {
    stepTitle: 'Noch ein Schritt',
    appLead:
      'Geben Sie die sechs Ziffern ein, die Ihre Authenticator-App zeigt. Wenn Sie die App nicht mehr haben, geben Sie einen Ihrer Ersatzcodes ein.',
    recoveryLead: 'Wenn Sie Ihren Passkey nicht mehr haben, geben Sie einen Ihrer Ersatzcodes ein.',
    allLost:
      'Wenn Sie nichts davon mehr haben, rufen Sie bitte die Person an, die Ihnen hier schreibt: Dort kann der zweite Schritt entfernt werden.',
    mailLead: 'Sie bekommen eine Mail mit einem Code aus acht Ziffern. Der Code gilt zehn Minuten.',
    mailAway:
      'Die Mail mit Ihrem Code kann im Moment nicht verschickt werden. Sie kommt so bald wie möglich. Dauert es länger als zehn Minuten, melden Sie sich bitte neu an.',
    code: 'Code',
    wrong: 'Dieser Code geht nicht. Bitte prüfen Sie ihn und versuchen Sie es noch einmal.',
    usePasskey: 'Weiter mit dem Passkey',
    needsScript: 'Passkeys brauchen JavaScript. Es ist in diesem Browser aus oder wird nicht unterstützt.',
    passkeyFailed: 'Das hat nicht geklappt. Bitte versuchen Sie es noch einmal.',
    title: 'Zweiter Schritt beim Anmelden',
    lead: 'Mit einem zweiten Schritt kann sich niemand allein mit Ihrem Passwort anmelden.',
    app: 'Authenticator-App',
    appOff: 'Eine App auf Ihrem Telefon zeigt alle dreißig Sekunden einen neuen Code.',
    since: 'In Gebrauch seit {date}.',
    setUpApp: 'App einrichten',
    scanLead:
      'Scannen Sie diesen Code mit der App. Wenn das nicht geht, geben Sie den Schlüssel von Hand ein.',
    qrCode: 'QR-Code für die Authenticator-App',
    typedKey: 'Schlüssel',
    codeOfApp: 'Sechs Ziffern, die die App jetzt zeigt',
    finish: 'Fertig',
    appWrong:
      'Das sind nicht die Ziffern, die die App jetzt zeigt. Prüfen Sie, ob die Uhr Ihres Telefons richtig geht.',
    passkeys: 'Passkeys',
    passkeysLead: 'Sie bestätigen mit Fingerabdruck, Gesicht oder einem Sicherheitsschlüssel.',
    addPasskey: 'Passkey hinzufügen',
    remove: 'Entfernen',
    removeLead: 'Geben Sie zum Entfernen Ihr Passwort ein.',
    recoveryTitle: 'Ersatzcodes',
    recoveryLeft:
      '{count} Codes sind übrig. Jeder gilt einmal, wenn Sie Telefon oder Passkey verloren haben.',
    newRecovery: 'Neue Codes erstellen',
    recoveryShown:
      'Schreiben Sie diese Codes jetzt auf oder drucken Sie sie aus. Sie werden nicht noch einmal gezeigt. Jeder gilt einmal, wenn Sie Telefon oder Passkey verloren haben.',
    written: 'Ich habe sie aufgeschrieben',
  },
  nl: {
    stepTitle: 'Nog één stap',
    appLead:
      'Vul de zes cijfers in die uw authenticator-app toont. Hebt u de app niet meer, vul dan een van uw herstelcodes in.',
    recoveryLead: 'Hebt u uw passkey niet meer, vul dan een van uw herstelcodes in.',
    allLost:
      'Bent u dit allemaal kwijt, bel dan degene die u hier schrijft: daar kan men de tweede stap verwijderen.',
    mailLead: 'U krijgt een mail met een code van acht cijfers. De code is tien minuten geldig.',
    mailAway:
      'De mail met uw code kan op dit moment niet worden verstuurd. Hij komt zo snel mogelijk. Duurt het langer dan tien minuten, meld u dan opnieuw aan.',
    code: 'Code',
    wrong: 'Deze code werkt niet. Controleer hem en probeer het opnieuw.',
    usePasskey: 'Verder met de passkey',
    needsScript: 'Passkeys hebben JavaScript nodig. Dat staat in deze browser uit of wordt niet ondersteund.',
    passkeyFailed: 'Dat is niet gelukt. Probeer het opnieuw.',
    title: 'Tweede stap bij het aanmelden',
    lead: 'Met een tweede stap kan niemand zich met alleen uw wachtwoord aanmelden.',
    app: 'Authenticator-app',
    appOff: 'Een app op uw telefoon toont elke dertig seconden een nieuwe code.',
    since: 'In gebruik sinds {date}.',
    setUpApp: 'App instellen',
    scanLead: 'Scan deze code met de app. Lukt dat niet, vul de sleutel dan met de hand in.',
    qrCode: 'QR-code voor de authenticator-app',
    typedKey: 'Sleutel',
    codeOfApp: 'Zes cijfers die de app nu toont',
    finish: 'Klaar',
    appWrong:
      'Dit zijn niet de cijfers die de app nu toont. Controleer of de klok van uw telefoon goed staat.',
    passkeys: 'Passkeys',
    passkeysLead: 'U bevestigt met uw vingerafdruk, uw gezicht of een beveiligingssleutel.',
    addPasskey: 'Passkey toevoegen',
    remove: 'Verwijderen',
    removeLead: 'Vul uw wachtwoord in om dit te verwijderen.',
    recoveryTitle: 'Herstelcodes',
    recoveryLeft:
      'Er zijn nog {count} codes. Elke code werkt één keer als u uw telefoon of passkey kwijt bent.',
    newRecovery: 'Nieuwe codes maken',
    recoveryShown:
      'Schrijf deze codes nu op of print ze. Ze worden niet opnieuw getoond. Elke code werkt één keer als u uw telefoon of passkey kwijt bent.',
    written: 'Ik heb ze opgeschreven',
  },
  fr: {
    stepTitle: 'Encore une étape',
    appLead:
      'Saisissez les six chiffres affichés par votre application d’authentification. Si vous ne l’avez plus, saisissez l’un de vos codes de secours.',
    recoveryLead: 'Si vous n’avez plus votre clé d’accès, saisissez l’un de vos codes de secours.',
    allLost:
      'Si vous avez tout perdu, appelez la personne qui vous écrit ici : la deuxième étape peut y être supprimée.',
    mailLead: 'Vous allez recevoir un e-mail avec un code à huit chiffres. Il est valable dix minutes.',
    mailAway:
      'L’e-mail avec votre code ne peut pas être envoyé pour le moment. Il partira dès que possible. Si cela prend plus de dix minutes, connectez-vous de nouveau.',
    code: 'Code',
    wrong: 'Ce code ne fonctionne pas. Vérifiez-le et réessayez.',
    usePasskey: 'Continuer avec la clé d’accès',
    needsScript:
      'Les clés d’accès ont besoin de JavaScript, qui est désactivé ou non pris en charge dans ce navigateur.',
    passkeyFailed: 'Cela n’a pas fonctionné. Réessayez.',
    title: 'Deuxième étape à la connexion',
    lead: 'Avec une deuxième étape, personne ne peut se connecter avec votre seul mot de passe.',
    app: 'Application d’authentification',
    appOff: 'Une application sur votre téléphone affiche un nouveau code toutes les trente secondes.',
    since: 'Utilisée depuis le {date}.',
    setUpApp: 'Configurer l’application',
    scanLead: 'Scannez ce code avec l’application. Si ce n’est pas possible, saisissez la clé à la main.',
    qrCode: 'Code QR pour l’application d’authentification',
    typedKey: 'Clé',
    codeOfApp: 'Les six chiffres affichés maintenant',
    finish: 'Terminer',
    appWrong:
      'Ce ne sont pas les chiffres affichés maintenant. Vérifiez que l’horloge de votre téléphone est à l’heure.',
    passkeys: 'Clés d’accès',
    passkeysLead: 'Vous confirmez avec votre empreinte, votre visage ou une clé de sécurité.',
    addPasskey: 'Ajouter une clé d’accès',
    remove: 'Supprimer',
    removeLead: 'Saisissez votre mot de passe pour la supprimer.',
    recoveryTitle: 'Codes de secours',
    recoveryLeft:
      'Il reste {count} codes. Chacun sert une fois si vous avez perdu votre téléphone ou votre clé d’accès.',
    newRecovery: 'Créer de nouveaux codes',
    recoveryShown:
      'Notez ces codes ou imprimez-les maintenant. Ils ne seront plus affichés. Chacun sert une fois si vous avez perdu votre téléphone ou votre clé d’accès.',
    written: 'Je les ai notés',
  },
};
