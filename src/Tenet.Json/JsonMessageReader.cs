using Google.Protobuf.Reflection;

namespace Tenet.Json;

/// <summary>
/// From JSON to protobuf's wire format, by the rules of protojson that etcd's gateway has (docs/spec/api.md, 4.2): both spellings of names, numbers as
/// numbers or strings, enums by name or number, unknown fields dropped, null for unset. It converts one value as its text
/// arrives, so the text is never held, however long its escapes, blanks and unknown fields make it.
/// </summary>
internal sealed class JsonMessageReader(MessageShape root, WireBuffer output)
{
    /// <summary>
    /// The maximum bytes of JSON for one byte of a message: a byte is 4/3 characters of base64, and an escaped character has six bytes, which makes
    /// 8. A longer text cannot be needed for a message within a size limit.
    /// </summary>
    public const long TextBytesPerByte = 8;

    /// <summary>The maximum nesting depth of messages, which is the limit of the protobuf parser that reads the result.</summary>
    private const int DepthMax = Protocol.Calls.MessageParsing.NestingMax;

    private readonly JsonTokens _tokens = new();
    private readonly Stack<OpenMessage> _open = new();

    /// <summary>The characters of a string that is a name or a number.</summary>
    private readonly ShortText _characters = new();

    private Role _role;
    private FieldShape _field = null!;
    private long _fieldStart;
    private LenientBase64 _base64;
    private bool _isSkipping;
    private int _skippedDepth;

    /// <summary>The refusal for the field that was named last, if its oneof is set already. Null is no value, so it may follow.</summary>
    private JsonRefusedException? _conflict;
    private JsonRefusedException? _refusal;

    /// <summary>What the current token is for.</summary>
    private enum Role
    {
        Ignored,
        Unexpected,
        Name,
        Text,
        Bytes,
        Scalar,
    }

    /// <summary>Checks and reads the next piece of text.</summary>
    /// <param name="scanner">Has seen the pieces before.</param>
    /// <param name="text">The piece.</param>
    /// <param name="used">How many of its bytes belong to the value.</param>
    /// <returns>True if the value is complete.</returns>
    /// <exception cref="JsonRefusedException">The text is not JSON. Other refusals wait for <see cref="End"/>, because Go reports these first.</exception>
    public bool Feed(JsonScanner scanner, ReadOnlySpan<byte> text, out int used)
    {
        ScanOutcome outcome = scanner.Feed(text, out used);
        if (outcome == ScanOutcome.Refused)
            throw new JsonRefusedException(scanner.Refusal);
        Feed(text[..used]);
        return outcome == ScanOutcome.Complete;
    }

    /// <summary>Called when the value is complete.</summary>
    /// <exception cref="JsonRefusedException">It is not the JSON form of such a message.</exception>
    public void End()
    {
        // Half a pair of surrogates has taken the rest of the text for its other half.
        if (_tokens.IsInString)
            _refusal ??= new JsonRefusedException("proto: unexpected EOF");
        // A word at the end of the text has nothing after it that ends it.
        Feed(" "u8);
        if (_refusal is not null)
            throw _refusal;
    }

    private void Feed(ReadOnlySpan<byte> text)
    {
        try
        {
            while (_refusal is null && _tokens.Next(ref text, out ReadOnlySpan<byte> characters) is var step and not JsonStep.NeedsMore)
            {
                if (step == JsonStep.Begin)
                    _role = BeginToken(_tokens.First);
                else if (step == JsonStep.Characters)
                    TakeCharacters(characters);
                else
                    EndToken();
            }
        }
        catch (JsonRefusedException refusal)
        {
            _refusal = refusal;
        }
    }

    private Role BeginToken(byte first)
    {
        _characters.Clear();
        if (_isSkipping)
            return Skip(first);
        if (!_open.TryPeek(out OpenMessage? message))
            return BeginMessage(first, root, start: 0);
        if (message.Field is not { } field)
            return first == '}' ? EndMessage() : Role.Name;
        if (message.IsInList && first != ']')
            return BeginValue(first, field);
        if (message.IsInList || first == 'n')
        {
            (message.Field, message.IsInList) = (null, false);
            return Role.Ignored;
        }

        if (field.IsRepeated)
        {
            message.IsInList = first == '[';
            return message.IsInList ? Role.Ignored : Role.Unexpected;
        }

        if (_conflict is not null)
            throw _conflict;
        message.SeenOneofs |= field.OneofBit;
        message.Field = null;
        return BeginValue(first, field);
    }

    /// <summary>Passes over a token of an unknown field. Its strings must still be valid.</summary>
    private Role Skip(byte first)
    {
        _skippedDepth += first switch { (byte)'{' or (byte)'[' => 1, (byte)'}' or (byte)']' => -1, _ => 0 };
        _isSkipping = _skippedDepth > 0;
        return Role.Ignored;
    }

    private Role BeginMessage(byte first, MessageShape shape, long start)
    {
        if (_open.Count > DepthMax)
            throw new JsonRefusedException("proto: exceeded max recursion depth");
        if (first != '{')
            return Role.Unexpected;
        _open.Push(new OpenMessage(shape, start));
        return Role.Ignored;
    }

    private Role EndMessage()
    {
        OpenMessage message = _open.Pop();
        if (_open.Count > 0)
            output.End(message.Start);
        return Role.Ignored;
    }

    private Role BeginValue(byte first, FieldShape field)
    {
        if (field.Type == FieldType.Message)
            return BeginMessage(first, field.Message, output.Begin(field.Number));
        _field = field;
        if (first != '"' || field.Type is not (FieldType.String or FieldType.Bytes))
            return Role.Scalar;
        _fieldStart = output.Begin(field.Number);
        _base64 = default;
        return field.Type == FieldType.Bytes ? Role.Bytes : Role.Text;
    }

    private void TakeCharacters(ReadOnlySpan<byte> characters)
    {
        if (_role == Role.Bytes)
            _base64.Decode(characters, output);
        else if (_role == Role.Text)
            output.Write(characters);
        else
            _characters.Append(characters);
    }

    private void EndToken()
    {
        switch (_role)
        {
            case Role.Unexpected:
                throw _tokens.Place.SyntaxError($"unexpected token {_tokens.Raw}");
            case Role.Name:
                TakeName(_open.Peek());
                break;
            case Role.Bytes when !_base64.TryEnd(output):
            case Role.Scalar when !TryWriteScalar(_field):
                throw _tokens.Place.Error($"invalid value for {_field.TypeName} field {_field.JsonName}: {_tokens.Raw}");
            case Role.Bytes or Role.Text:
                output.End(_fieldStart);
                break;
        }
    }

    private void TakeName(OpenMessage message)
    {
        message.Field = message.Shape.Find(_characters.Span);
        _isSkipping = message.Field is null;
        if (message.Field is not { } field)
            return;
        if ((message.Seen & field.Bit) != 0)
            throw _tokens.Place.Error($"duplicate field {_tokens.Raw}");
        message.Seen |= field.Bit;
        _conflict = (message.SeenOneofs & field.OneofBit) == 0 ? null : _tokens.Place.Error($"error parsing {_tokens.Raw}, oneof {field.OneofName} is already set");
    }

    private bool TryWriteScalar(FieldShape field)
    {
        if (_tokens.First != '"')
            return !_tokens.Raw.IsCut && TryWriteWord(_tokens.Raw.Span, field);
        if (field.Type != FieldType.Enum)
            return field.Type != FieldType.Bool && !_characters.IsCut && TryWriteWord(_characters.Span, field);

        // An unknown name would stand for the default, so that "NOT_EQUALS" would compare for equality.
        if (field.EnumNumber(_characters.Span) is not { } number)
            return false;
        output.WriteNumber(field.Number, (ulong)number);
        return true;
    }

    private bool TryWriteWord(ReadOnlySpan<byte> word, FieldShape field)
    {
        if (field.Type == FieldType.Bool)
        {
            if (word[0] is not ((byte)'t' or (byte)'f'))
                return false;
            output.WriteNumber(field.Number, word[0] == 't' ? 1u : 0u);
            return true;
        }

        return field.Type is not (FieldType.String or FieldType.Bytes) && JsonNumber.IsNumber(word) && TryWriteNumber(word, field);
    }

    private bool TryWriteNumber(ReadOnlySpan<byte> text, FieldShape field)
    {
        ulong bits;
        bool read;
        if (field.Type is FieldType.UInt32 or FieldType.UInt64)
        {
            read = JsonNumber.TryReadUnsigned(text, field.Type == FieldType.UInt32 ? uint.MaxValue : ulong.MaxValue, out bits);
        }
        else
        {
            bool wide = field.Type == FieldType.Int64;
            read = JsonNumber.TryRead(text, wide ? long.MinValue : int.MinValue, wide ? long.MaxValue : int.MaxValue, out long number);
            bits = (ulong)number;
        }

        if (read)
            output.WriteNumber(field.Number, bits);
        return read;
    }

    /// <summary>A message whose closing brace has not come yet.</summary>
    private sealed class OpenMessage(MessageShape shape, long start)
    {
        public MessageShape Shape => shape;

        /// <summary>Where its content begins in the output.</summary>
        public long Start => start;

        public ulong Seen { get; set; }

        public ulong SeenOneofs { get; set; }

        /// <summary>The field whose value or list comes next; null if a name does.</summary>
        public FieldShape? Field { get; set; }

        public bool IsInList { get; set; }
    }
}
