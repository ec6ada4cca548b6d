import { everydayStories } from './everyday-stories.ts';
import { testStories } from './test-stories.ts';

testStories(everydayStories);
