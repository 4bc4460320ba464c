/** The routes as an editable list. The smart host and the TLS requirements for partner domains are rows of it. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { Notice } from '#ui/components/notice.tsx';
import { type Field, type FieldTexts, withValue } from '#ui/components/record.ts';
import type { RecordList } from '#ui/components/record-list.tsx';
import { toast } from '#ui/components/toast.tsx';
import { SaveNote, settingValue, useSettingsForm } from '#ui/pages/system/settings/setting-form.tsx';
import type { SettingsState } from '#ui/pages/system/settings/use-settings.ts';
import { findRoutePosition, isSmartHost, passwordTarget, type Route } from './route.ts';
import { validateRoute } from './validate-route.ts';

export const ROUTES_SETTING = 'send.routes';

const withProvider = (...texts: string[]): NonNullable<Field['shownIf']> => ({
  path: 'oauth.provider',
  texts,
});

const FIELDS: readonly Field[] = [
  { path: 'domain', kind: 'text', required: true, isWide: true },
  { path: 'host', kind: 'text', required: true, syntax: 'host' },
  { path: 'port', kind: 'number', fallback: 25, max: 65_535 },
  {
    path: 'tls',
    kind: 'choice',
    choices: ['verified', 'mandatory', 'opportunistic', 'none'],
    fallback: 'opportunistic',
    isWide: true,
  },
  { path: 'oauth.provider', kind: 'choice', choices: ['', 'entra', 'google'], isWide: true },
  { path: 'user', kind: 'text' },
  { path: 'password', kind: 'password', shownIf: withProvider('') },
  { path: 'oauth.tenant', kind: 'text', required: true, shownIf: withProvider('entra') },
  { path: 'oauth.clientId', kind: 'text', required: true, shownIf: withProvider('entra') },
  { path: 'clientSecret', kind: 'password', shownIf: withProvider('entra') },
  { path: 'keyFile', kind: 'file', shownIf: withProvider('google') },
  { path: 'certificateFile', kind: 'file', shownIf: withProvider('entra'), isAdvanced: true, isWide: true },
  { path: 'oauth.signInUrl', kind: 'text', shownIf: withProvider('entra', 'google'), isAdvanced: true },
  { path: 'oauth.scope', kind: 'text', shownIf: withProvider('entra'), isAdvanced: true },
  { path: 'tlsMethod', kind: 'switch', isAdvanced: true, isWide: true },
  { path: 'otherHosts', kind: 'list', syntax: 'host', isAdvanced: true, isWide: true },
  { path: 'spread', kind: 'switch', isAdvanced: true, isWide: true },
  { path: 'connectionsMax', kind: 'number', isAdvanced: true },
  { path: 'mailsPerMinute', kind: 'number', isAdvanced: true },
];

/** The secret that was entered. Only the fields of the chosen kind of authentication are filled in. */
const getSecret = ({ password, certificateFile, clientSecret, keyFile }: FieldTexts): string =>
  password || certificateFile || clientSecret || keyFile || '';

async function saveSecret(
  route: Route,
  { secret, reason }: { secret: string; reason: string },
  t: TFunction,
): Promise<void> {
  const { missingOn } = await api.settings.setRoutePassword.mutate({
    ...passwordTarget(route),
    password: secret,
    reason,
  });
  if (missingOn.length > 0) toast(t('routes.passwordMissing', { names: missingOn.join(', ') }), 'warn');
}

export function useRoutes(state: SettingsState): RecordList<Route> {
  const { t } = useTranslation();
  const form = useSettingsForm(state);
  const credentials = settingValue<Route[]>(state, 'send.credentials') ?? [];
  return {
    topic: 'routes',
    rows: settingValue<Route[]>(state, ROUTES_SETTING) ?? [],
    fields: FIELDS,
    blank: {},
    canEdit: form.canEdit(ROUTES_SETTING),
    isOrdered: true,
    getLabel: (route) => (isSmartHost(route) ? t('routes.allOthers') : (route.name ?? route.domain ?? '')),
    findPosition: findRoutePosition,
    validate: (route, others, texts, previous) =>
      validateRoute(route, { others, previous, credentials, secret: getSecret(texts) }, t),
    renderNotes: (route) => (
      <>
        {route?.user && route.tls === 'none' && <Notice tone="warn">{t('routes.plainPassword')}</Notice>}
        <SaveNote state={state} names={[ROUTES_SETTING]} />
      </>
    ),
    async save({ rows, reason, edited }) {
      const secret = edited && getSecret(edited.texts);
      if (edited && secret) await saveSecret(edited.row, { secret, reason }, t);
      // A password file would take precedence over the new password.
      const shouldDropPasswordFile = (route: Route): boolean =>
        route === edited?.row && (!!secret || !route.user);
      const routes = rows.map((route) =>
        shouldDropPasswordFile(route) ? withValue(route, 'passwordFile', undefined) : route,
      );
      await form.save({ [ROUTES_SETTING]: routes }, reason);
    },
  };
}
