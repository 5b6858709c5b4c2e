using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.TestSupport.Mutation;

namespace Tenet.Fuzz.Parsers;

/// <summary>One parser with its samples.</summary>
/// <param name="Name">What a failure calls it.</param>
/// <param name="Samples">Sound inputs, which the cases damage.</param>
/// <param name="Read">Parses, and checks the result. Null or false is a refusal.</param>
internal sealed record Row(string Name, byte[][] Samples, Func<byte[], object?> Read)
{
    public Func<SeededRandom, byte[], byte[]> Damage { get; init; } = ByteMutator.Damage;

    private Type[] Refusals { get; init; } = [];

    /// <summary>Allows an exception that the parser documents. Any other is a finding.</summary>
    public Row Or<TRefusal>()
        where TRefusal : Exception => this with { Refusals = [.. Refusals, typeof(TRefusal)] };

    public bool Accepts(byte[] input)
    {
        try
        {
            return Read(input) is not (null or false);
        }
        catch (Exception refusal) when (Refusals.Any(type => type.IsInstanceOfType(refusal)))
        {
            return false;
        }
        catch (Exception failure)
        {
            throw FuzzFailedException.Of(Name, input, failure);
        }
    }
}

/// <summary>A table of parsers that need no member. A case damages one sample of one row.</summary>
internal abstract class ParserTarget : FuzzTarget
{
    private readonly HashSet<(string Row, byte[] Sample)> _accepted = [];
    private TemporaryDirectory? _directory;

    public override int CasesInTests => 1000;

    public IReadOnlyList<Row> Rows => field ??= [.. MakeRows()];

    public override void Run(SeededRandom random)
    {
        Row row = Rows[random.Next(Rows.Count)];
        byte[] sample = row.Samples[random.Next(row.Samples.Length)];

        // If a format has changed, its old sample would only ever reach the first check.
        if (_accepted.Add((row.Name, sample)) && !row.Accepts(sample))
            throw FuzzFailedException.Of($"{row.Name} refuses its sample", sample);
        row.Accepts(row.Damage(random, sample));
    }

    protected abstract IEnumerable<Row> MakeRows();

    protected override void Close() => _directory?.Dispose();

    /// <summary>A row for a text that is given as bytes, which may be no UTF-8.</summary>
    protected static Row Utf8(string name, string[] samples, Func<byte[], object?> read) => new(name, [.. samples.Select(Encoding.UTF8.GetBytes)], read) { Damage = TextMutator.Damage };

    protected static Row Text(string name, string[] samples, Func<string, object?> read) => Utf8(name, samples, bytes => read(Encoding.UTF8.GetString(bytes)));

    /// <summary>Fails the case unless the rule holds.</summary>
    protected static bool Holds(bool holds, string rule) => holds ? true : throw new FuzzFailedException($"it must hold that {rule}");

    /// <summary>Parses a text, and requires that the printed result reads as the same again.</summary>
    protected static bool ReadsBack(string text, Func<string, object?> parse)
    {
        if (parse(text)?.ToString() is not { } printed)
            return false;
        try
        {
            return Holds(parse(printed)?.ToString() == printed, $"{printed} is read back");
        }
        catch (FormatException refusal)
        {
            throw new FuzzFailedException($"{printed} is printed, but refused", refusal);
        }
    }

    /// <summary>For a parser that opens its file itself: writes the file into a directory of its own, and returns its path.</summary>
    protected string OnDisk(string name, byte[] content)
    {
        _directory ??= new TemporaryDirectory();
        string path = Path.Combine(Directory.CreateDirectory(_directory[$"for-{name}"]).FullName, name);
        File.Delete(path);
        File.WriteAllBytes(path, content);
        return path;
    }
}
