using System.Buffers;
using System.Text;
using Tenet.Foundation.Binary;
using Tenet.State.Apply;
using static Tenet.Protocol.Tenetpb.Author.Types;

namespace Tenet.Server.Features.Journal;

/// <summary>Encoded records whose times do not go back (docs/spec/storage.md, "The journal of entries"). Most take one to three bytes. Immutable.</summary>
/// <param name="Bytes">The records.</param>
/// <param name="First">The first of them.</param>
internal sealed record JournalBlock(ReadOnlyMemory<byte> Bytes, EntryRecord First)
{
    private const uint HasPlace = 1;
    private const uint IsLate = 2;
    private const uint HasTime = 4;
    private const int FlagBits = 3;
    private const int NewName = (int)Kind.Named + 1;
    private const int FirstKnownName = (int)Kind.LeaseEnded + 2;

    public IEnumerable<EntryRecord> Records => Decode(Bytes);

    /// <exception cref="InvalidDataException">The bytes begin with no record.</exception>
    public static JournalBlock Of(ReadOnlyMemory<byte> bytes) => new(bytes, new Reader(bytes).Next());

    private static IEnumerable<EntryRecord> Decode(ReadOnlyMemory<byte> bytes)
    {
        for (Reader reader = new(bytes); reader.HasMore;)
            yield return reader.Next();
    }

    /// <summary>Builds a block. Bytes that are written never change, so readers need no lock for them.</summary>
    internal sealed class Writer
    {
        private readonly ArrayBufferWriter<byte> _bytes = new();
        private readonly Dictionary<string, int> _names = new(StringComparer.Ordinal);
        private (string? Name, int Code) _lastName;
        private (ulong Index, long Revision, long Time) _last;

        public int Length => _bytes.WrittenCount;

        public ReadOnlyMemory<byte> Bytes => _bytes.WrittenMemory;

        public void Add(in EntryRecord record)
        {
            int author = record.Author is { } known ? CodeOf(known) : 0;
            bool follows = record.Index == _last.Index + 1 && record.Revision == _last.Revision + Math.Sign(author);
            long elapsed = record.Time - _last.Time;
            Write(((uint)author << FlagBits) | (follows ? 0 : HasPlace) | (record.IsLate ? IsLate : 0) | (elapsed == 0 ? 0 : HasTime));
            if (!follows)
            {
                Write(record.Index);
                Write((ulong)record.Revision);
            }

            if (elapsed != 0)
                Write((ulong)elapsed);
            if (author == NewName)
                WriteName(record.Author!.Value.Name!);
            _last = (record.Index, record.Revision, record.Time);
        }

        private int CodeOf(EntryAuthor author)
        {
            if (author.Name is not { } name)
                return (int)author.Kind + 1;
            if (name == _lastName.Name)
                return _lastName.Code;
            if (!_names.TryGetValue(name, out int code))
                return name.Length > AuthorNote.NameLengthMax ? (int)Kind.Unknown + 1 : NewName;
            _lastName = (name, code);
            return code;
        }

        private void WriteName(string name)
        {
            _names.Add(name, FirstKnownName + _names.Count);
            Write((ulong)Encoding.UTF8.GetByteCount(name));
            Encoding.UTF8.GetBytes(name, _bytes);
        }

        private void Write(ulong number) => _bytes.Advance(Varint.Write(_bytes.GetSpan(Varint.BytesMax), number));
    }

    private sealed class Reader(ReadOnlyMemory<byte> bytes)
    {
        private readonly List<string> _names = [];
        private (ulong Index, long Revision) _place;
        private long _time;
        private int _at;

        public bool HasMore => _at < bytes.Length;

        public EntryRecord Next()
        {
            ulong head = Read();
            ulong author = head >> FlagBits;
            _place = (head & HasPlace) != 0 ? (Read(), (long)Read()) : (_place.Index + 1, _place.Revision + (author == 0 ? 0 : 1));
            _time += (head & HasTime) != 0 ? (long)Read() : 0;
            return new EntryRecord(_place.Index, _place.Revision, _time, (head & IsLate) != 0, ReadAuthor(author));
        }

        private static InvalidDataException Malformed() => new("the journal of entries has a malformed record");

        private EntryAuthor? ReadAuthor(ulong code) => code switch
        {
            0 => null,
            NewName => new(Kind.Named, ReadName()),
            < FirstKnownName => new((Kind)(code - 1)),
            _ => code - FirstKnownName < (ulong)_names.Count ? new(Kind.Named, _names[(int)code - FirstKnownName]) : throw Malformed(),
        };

        private string ReadName()
        {
            ulong length = Read();
            if (length > (ulong)(bytes.Length - _at))
                throw Malformed();
            _names.Add(Encoding.UTF8.GetString(bytes.Span.Slice(_at, (int)length)));
            _at += (int)length;
            return _names[^1];
        }

        private ulong Read() => Varint.TryRead(bytes.Span, ref _at, out ulong number) ? number : throw Malformed();
    }
}
