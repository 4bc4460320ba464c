/**
 * Why a mail could not go on, for people who read a delivery report. They name no host, policy, key or setting, because a
 * report may go to a stranger.
 */

import type { Language } from '#domain/kernel/language.ts';
import type { FailureName } from '#domain/kernel/outcome.ts';

export const FAILURE_TEXTS: Record<FailureName, Record<Language, string>> = {
  'recipient-key-missing': {
    en: 'The message must be encrypted, and that is not possible for this recipient yet. Your administrator can help.',
    de: 'Die Nachricht muss verschlüsselt werden, und das ist für diesen Empfänger noch nicht möglich. Ihr Administrator kann helfen.',
    nl: 'Het bericht moet worden versleuteld, en dat is voor deze ontvanger nog niet mogelijk. Uw beheerder kan helpen.',
    fr: 'Le message doit être chiffré, et ce n’est pas encore possible pour ce destinataire. Votre administrateur peut vous aider.',
  },
  'sender-key-missing': {
    en: 'The message must be signed, and that is not possible for this sender. Your administrator can help.',
    de: 'Die Nachricht muss signiert werden, und das ist für diesen Absender nicht möglich. Ihr Administrator kann helfen.',
    nl: 'Het bericht moet worden ondertekend, en dat is voor deze afzender niet mogelijk. Uw beheerder kan helpen.',
    fr: 'Le message doit être signé, et ce n’est pas possible pour cet expéditeur. Votre administrateur peut vous aider.',
  },
  'only-keys-sent': {
    en: 'The message must be encrypted, and no key of this recipient is known yet. Only your own keys were sent. When the recipient has answered with a signed message, send yours again.',
    de: 'Die Nachricht muss verschlüsselt werden, und von diesem Empfänger ist noch kein Schlüssel bekannt. Gesendet wurden nur Ihre eigenen Schlüssel. Sobald der Empfänger mit einer signierten Nachricht geantwortet hat, senden Sie Ihre noch einmal.',
    nl: 'Het bericht moet worden versleuteld, en van deze ontvanger is nog geen sleutel bekend. Alleen uw eigen sleutels zijn verzonden. Verzend uw bericht opnieuw zodra de ontvanger met een ondertekend bericht heeft geantwoord.',
    fr: 'Le message doit être chiffré, et aucune clé de ce destinataire n’est encore connue. Seules vos propres clés ont été envoyées. Quand le destinataire aura répondu par un message signé, envoyez le vôtre de nouveau.',
  },
  'own-keys-missing': {
    en: 'Your keys were to go along, and there are none for your address. Your administrator can help.',
    de: 'Ihre Schlüssel sollten mitgehen, und für Ihre Adresse gibt es keine. Ihr Administrator kann helfen.',
    nl: 'Uw sleutels moesten worden meegestuurd, en voor uw adres zijn er geen. Uw beheerder kan helpen.',
    fr: 'Vos clés devaient être jointes, et il n’y en a pas pour votre adresse. Votre administrateur peut vous aider.',
  },
  'time-stamp-missing': {
    en: 'The message must have a time stamp, and none could be had for an hour. Please send it again later.',
    de: 'Die Nachricht muss einen Zeitstempel tragen, und eine Stunde lang war keiner zu bekommen. Bitte senden Sie sie später noch einmal.',
    nl: 'Het bericht moet een tijdstempel hebben, en dat was een uur lang niet te krijgen. Verzend het later opnieuw.',
    fr: 'Le message doit être horodaté, et cela n’a pas été possible pendant une heure. Veuillez le renvoyer plus tard.',
  },
  'decryption-key-missing': {
    en: 'The message could not be decrypted.',
    de: 'Die Nachricht konnte nicht entschlüsselt werden.',
    nl: 'Het bericht kon niet worden ontsleuteld.',
    fr: 'Le message n’a pas pu être déchiffré.',
  },
  'no-rule-matches': {
    en: 'Messages like this one are not passed on to this recipient.',
    de: 'Nachrichten wie diese werden an diesen Empfänger nicht weitergegeben.',
    nl: 'Berichten zoals dit worden niet aan deze ontvanger doorgegeven.',
    fr: 'Les messages de ce genre ne sont pas transmis à ce destinataire.',
  },
  'mistyped-command': {
    en: 'The message was not sent because its subject seems to contain a mistyped command, such as {secrue} instead of {secure}. Correct or remove the word in braces, then send the message again.',
    de: 'Die Nachricht wurde nicht gesendet, weil der Betreff vermutlich ein falsch geschriebenes Kommando enthält, etwa {sihcer} statt {sicher}. Korrigieren oder entfernen Sie das Wort in geschweiften Klammern und senden Sie die Nachricht erneut.',
    nl: 'Het bericht is niet verzonden omdat het onderwerp een verkeerd gespeld commando lijkt te bevatten, zoals {velig} in plaats van {veilig}. Verbeter of verwijder het woord tussen accolades en verzend het bericht opnieuw.',
    fr: 'Le message n’a pas été envoyé, car son objet semble contenir une commande mal orthographiée, par exemple {secrue} au lieu de {secure}. Corrigez ou supprimez le mot entre accolades, puis renvoyez le message.',
  },
  'sender-not-ours': {
    en: 'This sender may not send from here.',
    de: 'Dieser Absender darf von hier nicht senden.',
    nl: 'Deze afzender mag vanaf hier niet verzenden.',
    fr: 'Cet expéditeur ne peut pas envoyer de messages d’ici.',
  },
  'malformed-message': {
    en: 'The structure of the message is faulty.',
    de: 'Die Nachricht ist fehlerhaft aufgebaut.',
    nl: 'Het bericht is onjuist opgebouwd.',
    fr: 'La structure du message est incorrecte.',
  },
  'ambiguous-address': {
    en: 'The address of the sender is not clear.',
    de: 'Die Adresse des Absenders ist nicht eindeutig.',
    nl: 'Het adres van de afzender is niet eenduidig.',
    fr: 'L’adresse de l’expéditeur n’est pas claire.',
  },
  'revocation-unknown': {
    en: 'The message could not be encrypted because it was not possible to check whether the recipient’s certificate has been revoked. Please try again later.',
    de: 'Die Nachricht konnte nicht verschlüsselt werden, weil sich nicht prüfen ließ, ob das Zertifikat des Empfängers gesperrt ist. Bitte versuchen Sie es später erneut.',
    nl: 'Het bericht kon niet worden versleuteld, omdat niet kon worden gecontroleerd of het certificaat van de ontvanger is ingetrokken. Probeer het later opnieuw.',
    fr: 'Le message n’a pas pu être chiffré, car il a été impossible de vérifier si le certificat du destinataire a été révoqué. Veuillez réessayer plus tard.',
  },
  'key-lookup-failed': {
    en: 'The message could not be encrypted because a server that may have the recipient’s key was unavailable. Please try again later, or contact your administrator.',
    de: 'Die Nachricht konnte nicht verschlüsselt werden, weil ein Server, der den Schlüssel des Empfängers haben könnte, nicht verfügbar war. Bitte versuchen Sie es später erneut, oder wenden Sie sich an Ihren Administrator.',
    nl: 'Het bericht kon niet worden versleuteld, omdat een server die mogelijk de sleutel van de ontvanger heeft niet beschikbaar was. Probeer het later opnieuw of neem contact op met uw beheerder.',
    fr: 'Le message n’a pas pu être chiffré, car un serveur susceptible de détenir la clé du destinataire était indisponible. Veuillez réessayer plus tard ou contacter votre administrateur.',
  },
  'keys-unavailable': {
    en: 'The system is not available at the moment.',
    de: 'Das System ist zurzeit nicht verfügbar.',
    nl: 'Het systeem is op dit moment niet beschikbaar.',
    fr: 'Le système n’est pas disponible pour le moment.',
  },
  'no-quorum': {
    en: 'The system takes no messages at the moment.',
    de: 'Das System nimmt zurzeit keine Nachrichten an.',
    nl: 'Het systeem neemt op dit moment geen berichten aan.',
    fr: 'Le système n’accepte pas de messages pour le moment.',
  },
  'spool-full': {
    en: 'The system has no room for messages at the moment.',
    de: 'Das System hat zurzeit keinen Platz für Nachrichten.',
    nl: 'Het systeem heeft op dit moment geen ruimte voor berichten.',
    fr: 'Le système n’a pas de place pour les messages pour le moment.',
  },
  'message-too-large': {
    en: 'The message is too large.',
    de: 'Die Nachricht ist zu groß.',
    nl: 'Het bericht is te groot.',
    fr: 'Le message est trop volumineux.',
  },
  'too-complex': {
    en: 'The message has too many parts.',
    de: 'Die Nachricht hat zu viele Teile.',
    nl: 'Het bericht heeft te veel delen.',
    fr: 'Le message a trop de parties.',
  },
  'mail-loop': {
    en: 'The message went in a circle between mail servers.',
    de: 'Die Nachricht lief im Kreis zwischen Mail-Servern.',
    nl: 'Het bericht ging rond in een kring van mailservers.',
    fr: 'Le message a tourné en rond entre des serveurs de messagerie.',
  },
  'not-recalled': {
    en: 'Your message was NOT recalled. To recall it, reply to the original notice from the address that sent the message, and begin your reply with the words “take back”. Or ask your administrator.',
    de: 'Ihre Nachricht wurde NICHT zurückgeholt. Antworten Sie dazu von der Absenderadresse der Nachricht auf die ursprüngliche Benachrichtigung und beginnen Sie Ihre Antwort mit dem Wort „zurückholen“. Oder wenden Sie sich an Ihren Administrator.',
    nl: 'Uw bericht is NIET teruggehaald. Beantwoord daarvoor de oorspronkelijke melding vanaf het adres waarmee het bericht is verzonden, en begin uw antwoord met het woord ‘terughalen’. Of neem contact op met uw beheerder.',
    fr: 'Votre message n’a PAS été repris. Pour cela, répondez à la notification d’origine depuis l’adresse qui a envoyé le message, en commençant par le mot « reprendre ». Ou contactez votre administrateur.',
  },
  'gateway-address': {
    en: 'This address belongs to the encryption gateway and is not monitored. Nothing was recalled or changed. Your administrator can help.',
    de: 'Diese Adresse gehört dem Verschlüsselungs-Gateway und wird nicht gelesen. Es wurde nichts zurückgeholt oder geändert. Ihr Administrator kann helfen.',
    nl: 'Dit adres hoort bij de versleutelingsgateway en wordt niet gelezen. Er is niets teruggehaald of gewijzigd. Uw beheerder kan helpen.',
    fr: 'Cette adresse appartient à la passerelle de chiffrement et n’est pas consultée. Rien n’a été repris ni modifié. Votre administrateur peut vous aider.',
  },
  'reset-ambiguous': {
    en: 'No password was reset, and this recipient did not get the message. To reset a password, send a message with only that person in the To field.',
    de: 'Es wurde kein Passwort zurückgesetzt, und dieser Empfänger hat die Nachricht nicht erhalten. Um ein Passwort zurückzusetzen, tragen Sie nur diese eine Person in das Feld „An“ ein.',
    nl: 'Er is geen wachtwoord opnieuw ingesteld en deze ontvanger heeft het bericht niet gekregen. Zet alleen die ene persoon in het veld Aan om een wachtwoord opnieuw in te stellen.',
    fr: 'Aucun mot de passe n’a été réinitialisé et ce destinataire n’a pas reçu le message. Pour réinitialiser un mot de passe, indiquez uniquement cette personne dans le champ « À ».',
  },
  'returned-by-hand': {
    en: 'The message was held and then returned to you. Your administrator can tell you more.',
    de: 'Die Nachricht wurde angehalten und dann an Sie zurückgegeben. Ihr Administrator kann Ihnen mehr sagen.',
    nl: 'Het bericht is vastgehouden en daarna aan u teruggestuurd. Uw beheerder kan u meer vertellen.',
    fr: 'Le message a été retenu, puis vous a été renvoyé. Votre administrateur peut vous en dire plus.',
  },
};
