package kontiki

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"math/big"
	"reflect"
	"strconv"
	"time"
	"unicode/utf8"
)

const (
	valueBytesMax    = 256 << 10 // of a result, a signal or a step
	progressBytesMax = 1 << 10
	exactDigitsMax   = 15 // a float64 holds every integer with so many digits
)

var (
	// A repeated signal must have the same text, so maps are sorted.
	// A refusal of bytes that are not UTF-8 would come after the work, so they become U+FFFD.
	userJSON = json.JoinOptions(json.MatchCaseInsensitiveNames(true), json.Deterministic(true),
		jsontext.AllowInvalidUTF8(true), jsonv1.FormatDurationAsNano(true), jsonv1.OmitEmptyWithLegacySemantics(true))
	// An add can still refuse them without harm.
	addedJSON                 = json.JoinOptions(userJSON, jsontext.AllowInvalidUTF8(false))
	userJSONWithLargeIntegers = json.JoinOptions(userJSON, json.WithUnmarshalers(json.UnmarshalFromFunc(readExactly)))
	// Python and JavaScript can write half a surrogate pair.
	lenientJSON = json.JoinOptions(jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
)

// Value is a result, a progress or the like, as the broker has it. It is JSON, unless a command has stored other text.
// It is empty if there is none.
type Value string

// Decode reads the value into a T. Text that is not JSON counts as a string, and no value counts as null.
func (v Value) Decode[T any]() (T, error) {
	text := jsontext.Value(v)
	if v == "" {
		text = jsontext.Value("null")
	} else if !text.IsValid(lenientJSON) {
		text = appendQuoted(nil, v)
	}
	return decode[T](text)
}

// decode may keep the text.
func decode[T any](text []byte) (value T, err error) {
	if raw, isRaw := any(&value).(*jsontext.Value); isRaw {
		*raw = text
		return value, nil
	}
	options := userJSON
	if hasLongNumber(text) {
		options = userJSONWithLargeIntegers
	}
	if err = json.Unmarshal(text, &value, options); err == nil {
		return value, nil
	}
	var again T
	err = json.Unmarshal(withoutRivals(text, reflect.TypeFor[T](), 0), &again, options)
	return again, err
}

func encode(value any, options json.Options) (text []byte, err error) {
	if raw, isRaw := value.(jsontext.Value); isRaw && utf8.Valid(raw) && raw.IsValid(lenientJSON) {
		return raw, nil
	}
	return json.Marshal(value, options)
}

// encodeWithin begins its error with the subject, such as "The result".
func encodeWithin(subject string, value any, bytesMax int) ([]byte, *Error) {
	text, err := encode(value, userJSON)
	if err != nil {
		return nil, newError("%s cannot be stored: %v", subject, err).causedBy(err)
	}
	if len(text) > bytesMax {
		return nil, newError("%s has %d bytes as JSON, and may have %d. Store the data elsewhere, and use its address.",
			subject, len(text), bytesMax)
	}
	return text, nil
}

func hasLongNumber(text []byte) bool {
	// A run of digits that is long enough covers one of the places at which the loop looks.
	for place := exactDigitsMax; place < len(text); place += exactDigitsMax + 1 {
		first, end := place, place
		for end < len(text) && isDigit(text[end]) && end-first <= exactDigitsMax {
			end++
		}
		for end > place && first > 0 && isDigit(text[first-1]) && end-first <= exactDigitsMax {
			first--
		}
		if end-first > exactDigitsMax {
			return true
		}
	}
	return false
}

func isDigit(character byte) bool { return '0' <= character && character <= '9' }

// readExactly keeps the integers that a float64 would round.
func readExactly(decoder *jsontext.Decoder, value *any) error {
	if decoder.PeekKind() != jsontext.KindNumber {
		return errors.ErrUnsupported
	}
	raw, err := decoder.ReadValue()
	if err != nil {
		return err
	}
	// This refuses numbers with hundreds of digits, whose conversion would take long.
	number, err := strconv.ParseFloat(string(raw), 64)
	if err != nil {
		return err
	}
	*value = number
	if -1<<53 < number && number < 1<<53 {
		return nil
	}
	switch integer, isInteger := new(big.Int).SetString(string(raw), 10); {
	case !isInteger:
	case integer.IsInt64():
		*value = integer.Int64()
	case integer.IsUint64():
		*value = integer.Uint64()
	default:
		*value = integer
	}
	return nil
}

// appendQuoted replaces bytes that are not UTF-8. Texts that must stay exact are checked before.
func appendQuoted[Text ~string | ~[]byte](to []byte, text Text) []byte {
	to, _ = jsontext.AppendQuote(to, text)
	return to
}

// appendField adds a member to a JSON object that has one already. It leaves an empty text out.
func appendField[Text ~string | ~[]byte](to []byte, name string, text Text) []byte {
	if len(text) == 0 {
		return to
	}
	to = append(append(append(to, `,"`...), name...), `":`...)
	return appendQuoted(to, text)
}

// millisecondsOf rounds up, so that no wait ends early.
func millisecondsOf(duration time.Duration) int64 {
	if duration%time.Millisecond > 0 {
		return duration.Milliseconds() + 1
	}
	return duration.Milliseconds()
}

// apiDuration has the form of the HTTP API. A negative duration counts as 0.
func apiDuration(duration time.Duration) string {
	return strconv.FormatInt(millisecondsOf(max(duration, 0)), 10) + "ms"
}

// fromMilliseconds gives Forever in place of an overflow.
func fromMilliseconds(count int64) time.Duration {
	if count > Forever.Milliseconds() {
		return Forever
	}
	return time.Duration(count) * time.Millisecond
}
