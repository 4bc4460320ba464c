/** Translates the name of the place where a setting is stored. */
import { useTranslation } from 'react-i18next';

/** Names a source or scope such as `site:north`. */
export function useScopeName(): (scope: string) => string {
  const { t } = useTranslation();
  return (scope) => {
    const [kind, name] = scope.split(':') as ['default' | 'file' | 'cluster' | 'site' | 'gateway', string?];
    return t(`settings.scope.${kind}`, { name });
  };
}
