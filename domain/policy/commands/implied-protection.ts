/** Recognises the subject commands that make sense only for an encrypted message. Their sender expects encryption. Pure. */
import { wordsInBraces } from '#domain/formats/mime/subject.ts';

/** In the form that `removeCommands` expects. */
export const EXPIRY_COMMANDS = ['expires=', 'expire=', 'ablauf=', 'vervalt='];

const RESET_COMMANDS = ['pdf-reset', 'webmail-reset'];

/** A sender who does not know the command's name may guess one with a word for "password". */
const PASSWORD_NAME = /passw(?:or[dt]|d)|kennwort|wachtwoord|mot.de.passe/;

/** `configuredNames` are the names that the policies give to the password and reset commands. */
export function impliesProtection(subject: string, configuredNames: readonly string[]): boolean {
  return wordsInBraces(subject).some((word) => {
    const [name = '', value] = word.split(/ ?=/);
    if (configuredNames.includes(name)) return true;
    if (value === undefined) return RESET_COMMANDS.includes(name);
    return EXPIRY_COMMANDS.includes(`${name}=`) || PASSWORD_NAME.test(name);
  });
}

/** The settings that decide which of these commands the gateway removes from a subject. */
export interface ProtectionCommandFacts {
  readonly pdfPolicy?: { readonly commands: { readonly reset: string; readonly password: string } };
  readonly webmailReset?: string;
  readonly senderControlUrl?: string;
}

/** Whether the subject has such a command that the gateway removes, so that no later gateway can act on it. */
export function hasRemovedCommand(subject: string, facts: ProtectionCommandFacts): boolean {
  const { pdfPolicy, webmailReset, senderControlUrl } = facts;
  const names = [pdfPolicy?.commands.reset, pdfPolicy?.commands.password, webmailReset];
  return wordsInBraces(subject).some((word) => {
    const [name = ''] = word.split(/ ?=/);
    return names.includes(name) || (senderControlUrl !== undefined && EXPIRY_COMMANDS.includes(`${name}=`));
  });
}
