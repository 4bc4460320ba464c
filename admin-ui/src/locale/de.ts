export default import.meta.glob<object>('../../../locales/de/admin/*.json', {
  eager: true,
  import: 'default',
});
