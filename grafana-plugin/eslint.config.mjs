import a11y from 'eslint-plugin-jsx-a11y';
import hooks from 'eslint-plugin-react-hooks';
import ts from 'typescript-eslint';

export default ts.config(
  ...ts.configs.strictTypeChecked.map((config) => ({ ...config, files: ['{src,browser}/**/*.{ts,tsx}'] })),
  { files: ['{src,browser}/**/*.{ts,tsx}'], languageOptions: { parserOptions: { projectService: true } } },
  { files: ['screens/*.mjs'], extends: ts.configs.strict },
  { files: ['src/**/*.tsx'], ...a11y.flatConfigs.strict },
  {
    files: ['src/**/*.tsx'],
    plugins: { 'react-hooks': hooks },
    rules: { 'react-hooks/rules-of-hooks': 'error', 'react-hooks/exhaustive-deps': 'error' },
  },
  {
    files: ['{src,browser}/**/*.{ts,tsx}'],
    rules: {
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
    },
  },
  // These files are exempt from checks that are newer than they are.
  {
    files: ['src/datasource.ts'],
    rules: {
      '@typescript-eslint/no-unnecessary-type-assertion': 'off',
      '@typescript-eslint/no-unsafe-class-instance-assignment': 'off',
    },
  },
  { files: ['browser/screen/variables.ts'], rules: { '@typescript-eslint/no-unsafe-enum-assignment': 'off' } }
);
