import { referenceStories } from './reference-stories.ts';
import { testStories } from './test-stories.ts';

testStories(referenceStories);
