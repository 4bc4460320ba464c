/** What the pages of webmail say about signing in and the account. `{name}` is filled in by the page. */
import type { Language } from '#domain/kernel/language.ts';

interface AccountTexts {
  readonly signInTitle: string;
  readonly signInLead: string;
  readonly address: string;
  readonly passwordHint: string;
  readonly wrong: string;
  readonly linkUsed: string;
  readonly busy: string;
  readonly notReady: string;
  readonly ended: string;
  readonly signedOut: string;
  readonly tooManyCodes: string;
  readonly goingOnTitle: string;
  readonly goOn: string;
  readonly firstLead: string;
  readonly passwordLead: string;
  readonly accountTitle: string;
  readonly accountLead: string;
  readonly signInsTitle: string;
  readonly signInsLead: string;
  readonly thisSession: string;
  readonly open: string;
  readonly endSession: string;
  readonly unknownBrowser: string;
  readonly browserOn: string;
  readonly deleteTitle: string;
  readonly deleteLead: string;
  readonly deleteButton: string;
  readonly currentPassword: string;
  readonly currentWrong: string;
  readonly deletedTitle: string;
  readonly deletedText: string;
}

export const ACCOUNT_TEXTS: Readonly<Record<Language, AccountTexts>> = {
  en: {
    signInTitle: 'Sign in',
    signInLead: 'Here you read protected messages and answer them.',
    address: 'Your e-mail address',
    passwordHint:
      'If the sender told you the password, capital letters, spaces and hyphens do not matter. In a password that you chose, they do.',
    wrong:
      'Address and password do not fit together. Please check both, and whether Caps Lock is on. If you have forgotten the password, ask the person who wrote to you for a new one.',
    linkUsed:
      'This link works only until you have chosen a password. Please sign in with the one that you chose. If you have forgotten it, or never chose one, ask the person who wrote to you for a new one.',
    busy: 'Too many people are signing in at the moment. Please try again in a few minutes.',
    notReady: 'This page is being set up. Please try again in a few minutes.',
    ended: 'You were signed out. Please sign in again.',
    signedOut: 'You are signed out.',
    tooManyCodes: 'There were too many wrong codes. Please sign in again.',
    goingOnTitle: 'One moment',
    goOn: 'Continue to your messages',
    firstLead: 'Please choose a password of your own now. From then on you sign in with that one only.',
    passwordLead: 'You are signed out on all other devices then.',
    accountTitle: 'Your account',
    accountLead: 'You are signed in as {address}.',
    signInsTitle: 'Where you signed in',
    signInsLead: 'If you do not know one of these, change your password.',
    thisSession: 'this device, now',
    open: 'still signed in',
    endSession: 'Sign out there',
    unknownBrowser: 'Unknown browser',
    browserOn: '{browser} on {system}',
    deleteTitle: 'Delete the account',
    deleteLead:
      'All messages, answers and drafts in this mailbox are deleted at once, and nobody can bring them back. The organisation is told that you deleted the account. Copies that it has of its own mail stay there.',
    deleteButton: 'Delete everything',
    currentPassword: 'Your password',
    currentWrong: 'That is not your password. Nothing was changed.',
    deletedTitle: 'Your account is deleted',
    deletedText: 'You can close this window.',
  },
  de: {
    signInTitle: 'Anmelden',
    signInLead: 'Hier lesen und beantworten Sie geschützte Nachrichten.',
    address: 'Ihre E-Mail-Adresse',
    passwordHint:
      'Hat man Ihnen das Passwort gesagt, sind Großbuchstaben, Leerzeichen und Bindestriche egal. In einem selbst gewählten Passwort zählen sie.',
    wrong:
      'Adresse und Passwort passen nicht zusammen. Bitte prüfen Sie beide, und ob die Feststelltaste an ist. Wenn Sie das Passwort vergessen haben, fragen Sie die Person, die Ihnen geschrieben hat, nach einem neuen.',
    linkUsed:
      'Dieser Link gilt nur, bis Sie ein Passwort gewählt haben. Bitte melden Sie sich mit Ihrem gewählten Passwort an. Wenn Sie es vergessen oder nie eines gewählt haben, fragen Sie die Person, die Ihnen geschrieben hat, nach einem neuen.',
    busy: 'Im Moment melden sich zu viele Personen an. Bitte versuchen Sie es in einigen Minuten wieder.',
    notReady: 'Diese Seite wird gerade eingerichtet. Bitte versuchen Sie es in einigen Minuten wieder.',
    ended: 'Sie wurden abgemeldet. Bitte melden Sie sich wieder an.',
    signedOut: 'Sie sind abgemeldet.',
    tooManyCodes: 'Es waren zu viele falsche Codes. Bitte melden Sie sich neu an.',
    goingOnTitle: 'Einen Moment',
    goOn: 'Weiter zu Ihren Nachrichten',
    firstLead: 'Bitte wählen Sie jetzt ein eigenes Passwort. Danach melden Sie sich nur noch damit an.',
    passwordLead: 'Auf allen anderen Geräten sind Sie danach abgemeldet.',
    accountTitle: 'Ihr Konto',
    accountLead: 'Sie sind als {address} angemeldet.',
    signInsTitle: 'Wo Sie sich angemeldet haben',
    signInsLead: 'Wenn Sie eine dieser Anmeldungen nicht kennen, ändern Sie Ihr Passwort.',
    thisSession: 'dieses Gerät, jetzt',
    open: 'noch angemeldet',
    endSession: 'Dort abmelden',
    unknownBrowser: 'Unbekannter Browser',
    browserOn: '{browser} auf {system}',
    deleteTitle: 'Konto löschen',
    deleteLead:
      'Alle Nachrichten, Antworten und Entwürfe in diesem Postfach werden sofort gelöscht, und niemand kann sie zurückholen. Die Organisation erfährt, dass Sie das Konto gelöscht haben. Kopien, die sie von ihren eigenen Mails hat, bleiben dort.',
    deleteButton: 'Alles löschen',
    currentPassword: 'Ihr Passwort',
    currentWrong: 'Das ist nicht Ihr Passwort. Es wurde nichts geändert.',
    deletedTitle: 'Ihr Konto ist gelöscht',
    deletedText: 'Sie können dieses Fenster schließen.',
  },
  nl: {
    signInTitle: 'Aanmelden',
    signInLead: 'Hier leest en beantwoordt u beveiligde berichten.',
    address: 'Uw e-mailadres',
    passwordHint:
      'Heeft iemand u het wachtwoord verteld, dan maken hoofdletters, spaties en streepjes niet uit. In een wachtwoord dat u zelf koos wel.',
    wrong:
      'Adres en wachtwoord horen niet bij elkaar. Controleer beide, en of Caps Lock aan staat. Bent u het wachtwoord vergeten, vraag dan een nieuw aan degene die u heeft geschreven.',
    linkUsed:
      'Deze link werkt alleen totdat u een wachtwoord hebt gekozen. Meld u aan met het wachtwoord dat u koos. Bent u het vergeten, of hebt u er nooit een gekozen, vraag dan een nieuw aan degene die u heeft geschreven.',
    busy: 'Er melden zich op dit moment te veel mensen aan. Probeer het over een paar minuten opnieuw.',
    notReady: 'Deze pagina wordt ingericht. Probeer het over een paar minuten opnieuw.',
    ended: 'U bent afgemeld. Meld u opnieuw aan.',
    signedOut: 'U bent afgemeld.',
    tooManyCodes: 'Er waren te veel verkeerde codes. Meld u opnieuw aan.',
    goingOnTitle: 'Een ogenblik',
    goOn: 'Verder naar uw berichten',
    firstLead: 'Kies nu een eigen wachtwoord. Daarna meldt u zich alleen nog daarmee aan.',
    passwordLead: 'Op alle andere apparaten bent u daarna afgemeld.',
    accountTitle: 'Uw account',
    accountLead: 'U bent aangemeld als {address}.',
    signInsTitle: 'Waar u zich hebt aangemeld',
    signInsLead: 'Herkent u een van deze aanmeldingen niet, wijzig dan uw wachtwoord.',
    thisSession: 'dit apparaat, nu',
    open: 'nog aangemeld',
    endSession: 'Daar afmelden',
    unknownBrowser: 'Onbekende browser',
    browserOn: '{browser} op {system}',
    deleteTitle: 'Account verwijderen',
    deleteLead:
      'Alle berichten, antwoorden en concepten in deze mailbox worden meteen verwijderd, en niemand kan ze terughalen. De organisatie krijgt te horen dat u het account hebt verwijderd. Kopieën van haar eigen mail blijven bij haar.',
    deleteButton: 'Alles verwijderen',
    currentPassword: 'Uw wachtwoord',
    currentWrong: 'Dat is niet uw wachtwoord. Er is niets gewijzigd.',
    deletedTitle: 'Uw account is verwijderd',
    deletedText: 'U kunt dit venster sluiten.',
  },
  fr: {
    signInTitle: 'Connexion',
    signInLead: 'Vous lisez ici les messages protégés et vous y répondez.',
    address: 'Votre adresse e-mail',
    passwordHint:
      'Si l’on vous a donné le mot de passe, les majuscules, les espaces et les traits d’union ne comptent pas. Dans un mot de passe que vous avez choisi, ils comptent.',
    wrong:
      'L’adresse et le mot de passe ne vont pas ensemble. Vérifiez les deux, et que le verrouillage des majuscules est désactivé. Si vous avez oublié le mot de passe, demandez-en un nouveau à la personne qui vous a écrit.',
    linkUsed:
      'Ce lien ne fonctionne que tant que vous n’avez pas choisi de mot de passe. Connectez-vous avec celui que vous avez choisi. Si vous l’avez oublié, ou si vous n’en avez jamais choisi, demandez-en un nouveau à la personne qui vous a écrit.',
    busy: 'Trop de personnes se connectent en ce moment. Réessayez dans quelques minutes.',
    notReady: 'Cette page est en cours de préparation. Réessayez dans quelques minutes.',
    ended: 'Vous avez été déconnecté. Connectez-vous de nouveau.',
    signedOut: 'Vous êtes déconnecté.',
    tooManyCodes: 'Il y a eu trop de codes erronés. Connectez-vous de nouveau.',
    goingOnTitle: 'Un instant',
    goOn: 'Continuer vers vos messages',
    firstLead:
      'Choisissez maintenant votre propre mot de passe. Ensuite, vous vous connecterez uniquement avec celui-ci.',
    passwordLead: 'Vous serez ensuite déconnecté sur tous vos autres appareils.',
    accountTitle: 'Votre compte',
    accountLead: 'Vous êtes connecté en tant que {address}.',
    signInsTitle: 'Où vous vous êtes connecté',
    signInsLead: 'Si vous ne reconnaissez pas l’une de ces connexions, changez votre mot de passe.',
    thisSession: 'cet appareil, maintenant',
    open: 'encore connecté',
    endSession: 'Déconnecter cet appareil',
    unknownBrowser: 'Navigateur inconnu',
    browserOn: '{browser} sur {system}',
    deleteTitle: 'Supprimer le compte',
    deleteLead:
      'Tous les messages, réponses et brouillons de cette boîte sont supprimés immédiatement, et personne ne peut les récupérer. L’organisation est informée que vous avez supprimé le compte. Elle garde ses copies de ses propres messages.',
    deleteButton: 'Tout supprimer',
    currentPassword: 'Votre mot de passe',
    currentWrong: 'Ce n’est pas votre mot de passe. Rien n’a été modifié.',
    deletedTitle: 'Votre compte est supprimé',
    deletedText: 'Vous pouvez fermer cette fenêtre.',
  },
};
