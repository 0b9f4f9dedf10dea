/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import dev.paddock.Cache;
import dev.paddock.Paddock;
import dev.paddock.docs.DocExamples.Database;
import dev.paddock.docs.DocExamples.Post;
import dev.paddock.jackson.JacksonCodec;
import java.time.Duration;

/** The caches that the guides to tags and bulk reads build. */
final class FeatureExamples {
  private FeatureExamples() {}

  static Cache<Long, Post> tagged(Paddock paddock, Database database) {
    Cache<Long, Post> pages =
        paddock
            .<Long, Post>cache("pages", JacksonCodec.of(Post.class))
            .tagLag(Duration.ofSeconds(1))
            .loader((id, context) -> {
              Post post = database.findPost(id);
              if (post != null) {
                context.tags("author:" + post.author());
              }
              return post;
            })
            .build();
    return pages;
  }

  static Cache<Long, Post> batching(Paddock paddock, Database database) {
    Cache<Long, Post> posts =
        paddock
            .<Long, Post>cache("posts", JacksonCodec.of(Post.class))
            .bulkLoader((missing, context) -> database.findPosts(missing))
            .bulkWindow(Duration.ofMillis(2))
            .build();
    return posts;
  }
}
