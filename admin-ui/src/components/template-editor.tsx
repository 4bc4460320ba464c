/** Selects a mail domain and shows the form for editing its template. */

import { useQuery } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { QueryScope } from '#ui/api/query-client.ts';
import type { MailLanguage } from '#ui/api/types.ts';
import type { FieldProps } from './fields.tsx';
import { Surface } from './layout.tsx';
import { FIRST_ORGANISATION } from './organisation-select.tsx';
import { QueryResult } from './query-result.tsx';
import { SelectField } from './select-field.tsx';

const ALL_DOMAINS = '*';

export const MAIL_LANGUAGES = INPUTS.people.setDomainLanguage.language;

interface DomainTemplate<Template> {
  readonly domain: string;
  /** Null if the domain has no template of its own. */
  readonly own: Template | null;
  /** Null if the language of the domain's users is unknown. */
  readonly language: MailLanguage | null;
  /** The default template, unless the domain belongs to an additional organisation. */
  readonly inherited: Template | null;
}

interface TemplateEditorProps<Template> {
  readonly title: string;
  /** The procedure whose invalidation calls `load` again. */
  readonly source: QueryScope;
  load(): Promise<readonly { readonly domain: string; readonly template: Template }[]>;
  renderForm(selected: DomainTemplate<Template>): ReactNode;
}

export function TemplateEditor<Template>({ title, source, load, renderForm }: TemplateEditorProps<Template>) {
  const { t } = useTranslation();
  const [domain, setDomain] = useState(ALL_DOMAINS);
  const query = useQuery({
    queryKey: [...source.pathKey(), 'with domains'],
    queryFn: async () => {
      const [templates, domains] = await Promise.all([
        load(),
        // Some roles may view templates but not domains.
        api.people.domains.query().catch(() => []),
      ]);
      return { templates, domains };
    },
  });
  return (
    <QueryResult query={query}>
      {({ templates, domains }) => {
        const domainNames = [
          ...new Set([ALL_DOMAINS, ...[...domains, ...templates].map((row) => row.domain)]),
        ];
        const own = templates.find((row) => row.domain === domain)?.template ?? null;
        const { language = null, organisation = FIRST_ORGANISATION } =
          domains.find((row) => row.domain === domain) ?? {};
        const fallback = templates.find((row) => row.domain === ALL_DOMAINS)?.template ?? null;
        const inherited = organisation === FIRST_ORGANISATION ? fallback : null;
        return (
          <Surface title={title}>
            <SelectField
              label={t('pdf.template.domain')}
              mb="md"
              value={domain}
              onChange={setDomain}
              data={domainNames.map((name) => ({
                value: name,
                label: name === ALL_DOMAINS ? t('pdf.template.all') : name,
              }))}
            />
            <div key={`${domain} ${JSON.stringify(own)}`}>
              {renderForm({ domain, own, language, inherited })}
            </div>
          </Surface>
        );
      }}
    </QueryResult>
  );
}

export function TemplateLanguageSelect(props: FieldProps<MailLanguage>) {
  const { t } = useTranslation();
  const languages = MAIL_LANGUAGES.map((value) => ({ value, label: t(`pdf.language.${value}`) }));
  return <SelectField label={t('pdf.template.language')} data={languages} {...props} />;
}
