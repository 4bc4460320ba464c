/** How the PDFs of each mail domain look. */
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { TemplateEditor } from '../../components/template-choice.tsx';
import { TemplateForm } from './template-form.tsx';

export function TemplatesTab() {
  const { t } = useTranslation();
  return (
    <TemplateEditor
      title={t('pdf.template.title')}
      queryKey={['pdf', 'templates']}
      load={() => api.pdf.templates.query()}
      form={(domain, own) => <TemplateForm domain={domain} own={own} />}
    />
  );
}
