/** The sections of the gateway's state about partners without keys: PDF mail and webmail. */
import type { ReadModels } from './read-models.ts';
import { markOf, type StateRow } from './state-row.ts';

export const PDF_AND_WEBMAIL_ROWS = {
  pdfPairs: (models) =>
    [...models.pdf.pairs()].map(({ sender, recipient, language, passwords }) => {
      const last = passwords.at(-1);
      return {
        id: `${sender}/${recipient}`,
        passwords: passwords.length,
        origin: last?.origin ?? null,
        sinceMs: last?.since ?? null,
        expiresAtMs: last?.expiresAt ?? null,
        untilMs: last?.until ?? null,
        handedOver: last?.handedOver ?? false,
        language,
      };
    }),
  pdfInvitations: (models) =>
    [...models.pdf.openInvitations()].map(({ sender, recipient, invitedBy, since, expiresAt }) => {
      return { id: `${sender}/${recipient}`, invitedBy, sinceMs: since, expiresAtMs: expiresAt };
    }),
  pdfSignIns: (models) =>
    [...models.pdf.accesses()].map(([pair, { failures, lockedUntil, lastLogin }]) => {
      return { id: pair, failures, lockEndsAtMs: lockedUntil || null, signedInAtMs: lastLogin };
    }),
  pdfSettings: (models) => [
    { id: 'policy', ...models.pdf.policy },
    ...[...models.pdf.templates()].map(([domain, { logo, ...settings }]) => {
      return {
        id: `template ${domain}`,
        ...settings,
        logo: logo?.type ?? null,
        logoMark: markOf(logo?.base64),
      };
    }),
  ],
  // Neither the lock nor its salt: whoever has them can try passwords.
  webmailAccounts: (models) =>
    [...models.webmail.accounts()]
      .filter(({ opened }) => opened > 0)
      .map((account) => ({
        id: account.address,
        state: account.status,
        openedAtMs: account.openedAt,
        passwordAtMs: account.passwordAt,
        ownPasswordAtMs: account.chosenAt,
        invitationEndsAtMs: account.invitedUntil,
        handedOver: account.handedOver,
        secondStepRemovedAtVersion: account.secondRemoved || null,
        language: account.language,
      })),
  webmailServers: (models) =>
    models.webmail.servers().map(({ name, host, port, fingerprint, since }) => {
      return { id: name, host, port, fingerprint, sinceMs: since };
    }),
  webmailSettings: (models) => [{ id: 'policy', ...models.webmail.policy }],
} satisfies Record<string, (models: ReadModels) => readonly StateRow[]>;
