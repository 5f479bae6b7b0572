// LinkAdvice: what follows for leadership from the state of the links between brokers. The broker works it out, and
// each shard acts on it (lead_moves.h). A value. All lists hold broker ids, and are sorted.
#pragma once

#include "model/ids.h"

#include <map>
#include <vector>

namespace kontiki::multiraft {

struct LinkAdvice {
  // The brokers that are slow as seen from here. Each has its witnesses: brokers with a sound link to this one, which
  // find it slow too, or do not reach it.
  std::map<NodeId, std::vector<NodeId>> slow = {};
  // These reach all brokers that this one reaches, and more. They get its leadership.
  std::vector<NodeId> heirs = {};
  // These have a cut or slow link. They get leadership only if its leader cannot keep it.
  std::vector<NodeId> hindered = {};

  friend bool operator==(const LinkAdvice&, const LinkAdvice&) = default;
};

}  // namespace kontiki::multiraft
