/** Finds the problems of an edited route that depend on several fields or on the other routes. */

import type { TFunction } from 'i18next';
import { passwordTarget, type Route, shadows } from './route.ts';

const SECRET_FIELDS = { entra: 'clientSecret', google: 'keyFile' };

const hasSameTarget = (a: Route, b: Route): boolean =>
  JSON.stringify(passwordTarget(a)) === JSON.stringify(passwordTarget(b));

interface ValidationContext {
  readonly others: readonly Route[];
  /** The route before it was edited. */
  readonly previous: Route | undefined;
  /** The servers and users for which a secret is stored. */
  readonly credentials: readonly Route[];
  /** The secret that was entered, or empty. */
  readonly secret: string;
}

export function validateRoute(
  route: Route,
  { others, previous, credentials, secret }: ValidationContext,
  t: TFunction,
) {
  const { oauth } = route;
  const hasStoredSecret = [...(previous ? [previous] : []), ...credentials].some((existing) =>
    hasSameTarget(existing, route),
  );
  const hadSameAuthentication = !!previous?.user && previous.oauth?.provider === oauth?.provider;
  const enterAgainKey = oauth ? 'routes.secretAgain' : 'routes.passwordAgain';
  const isDuplicate = others.some((other) => shadows(other, route) && shadows(route, other));
  const isNameTaken = !!route.name && others.some(({ name }) => name === route.name);
  const needsUser = !!secret || !!oauth;
  const lacksSecret = !!route.user && !secret && !hasStoredSecret;
  const secretField = oauth ? SECRET_FIELDS[oauth.provider] : 'password';
  return {
    domain: route.domain !== previous?.domain && isDuplicate && t('routes.duplicate'),
    name: isNameTaken && t('routes.named.duplicate'),
    tls: validateTls(route, t),
    user: needsUser && !route.user && t('record.problem.required'),
    [secretField]: lacksSecret && t(hadSameAuthentication ? enterAgainKey : 'record.problem.required'),
  };
}

function validateTls({ oauth, tls, tlsMethod }: Route, t: TFunction): string | false {
  if (oauth && tls !== 'verified') return t('routes.oauthNeedsTls');
  if (tlsMethod && tls === 'none') return t('routes.needsTls');
  return false;
}
