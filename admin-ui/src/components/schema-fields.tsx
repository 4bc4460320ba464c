/** Fields generated from a procedure's input schema: a switch, a select of its choices, or a number within its bounds. */
import { Switch } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { NumberField } from './fields.tsx';
import { SelectField } from './select-field.tsx';
import type { Form } from './use-form.ts';

type Choices = readonly string[];

interface Range {
  readonly min: number;
  readonly max: number;
}

/** The names of the values that get a generated field. Text is excluded, because it needs its own parser. */
type FieldName<Values, Inputs> = {
  [Name in keyof Values & string]: Values[Name] extends boolean | undefined
    ? Name
    : [Values[Name], Inputs[Name & keyof Inputs]] extends [number, Range] | [string, Choices]
      ? Name & keyof Inputs
      : never;
}[keyof Values & string];

interface SchemaFieldsProps<Values extends object, Inputs> {
  readonly form: Form<Values>;
  /** The part of `INPUTS` that describes the form's values. */
  readonly inputs: Inputs;
  /** A field's label is `<topic>.<name>`, and its optional help text `<topic>.<name>Help`. */
  readonly topic: string;
  /** A choice's label is `<choiceTopic>.<value>`. Defaults to the topic. */
  readonly choiceTopic?: string;
  /** The help text of fields that have none of their own. */
  readonly description?: string;
  readonly names: readonly NoInfer<FieldName<Values, Inputs>>[];
}

export function SchemaFields<Values extends object, Inputs extends object>(
  props: SchemaFieldsProps<Values, Inputs>,
) {
  const { topic, choiceTopic = topic, names } = props;
  const { t } = useTranslation();
  // The type of `names` ensures that each value fits its bounds.
  const form = props.form as unknown as Form<Record<string, never>>;
  const inputs = props.inputs as Readonly<Record<string, Choices | Range | undefined>>;
  return names.map((name: string) => {
    const bounds = inputs[name];
    const texts = {
      label: t(`${topic}.${name}`),
      description: t(`${topic}.${name}Help`, { defaultValue: '' }) || props.description,
    };
    if (bounds === undefined) return <Switch key={name} {...texts} {...form.checkbox(name)} />;
    if ('min' in bounds) return <NumberField key={name} {...texts} {...bounds} {...form.field(name)} />;
    const data = bounds.map((value) => ({ value, label: t(`${choiceTopic}.${value}`) }));
    return <SelectField key={name} {...texts} data={data} {...form.field(name)} />;
  });
}
