// Form: the parameters of a request in a query, or in a body of the type application/x-www-form-urlencoded. Pure.
#pragma once

#include "gateway/sqs/shapes.h"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

namespace kontiki::gateway::sqs {

using Form = std::map<std::string, std::string, std::less<>>;  // decoded

// The largest batch has about 500.
inline constexpr std::size_t kFormParametersMax = 5000;

// Adds the parameters of `text`. A name may come only once.
Outcome<> parse_form(std::string_view text, Form& form);
// Reads lists as "Item.1" and maps as "Item.1.Name" with "Item.1.Value". It refuses a parameter that the shape does not
// have. The result has yet to conform().
Outcome<json::object> object_of_form(Form form, const Shape& shape);

}  // namespace kontiki::gateway::sqs
