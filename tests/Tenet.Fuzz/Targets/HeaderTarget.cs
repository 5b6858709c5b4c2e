using System.Text;
using Tenet.Foundation.Randomness;
using Tenet.Protocol.Http2;
using Tenet.TestSupport.Http2;
using Tenet.TestSupport.Mutation;

namespace Tenet.Fuzz.Targets;

/// <summary>The header blocks of one connection, one after the other: what one reader remembers wrongly, the next block shows.</summary>
internal sealed class HeaderTarget : FuzzTarget
{
    private static readonly string[] Names = [":path", ":method", "x", "content-type", "te", "", "a-name-that-is-a-little-longer-bin"];

    public override string Summary => "header blocks in all forms, whole and damaged, read by two readers";

    public override int CasesInTests => 3000;

    public override void Run(SeededRandom random)
    {
        HeaderDecoder decoder = new();
        HeaderReader reader = new();
        List<HeaderField> fields = [];
        for (int left = 1 + random.Next(12); left > 0; left--)
        {
            byte[] block = Block(random);
            if (random.Chance(0.2))
                block = ByteMutator.Damage(random, block);
            string[]? expected = Read(reader, block);
            string[]? read = Decode(decoder, block, fields);
            if ((expected is null) != (read is null) || (read is not null && !read.SequenceEqual(expected!)))
                throw FuzzFailedException.Of($"read as {Show(read)} instead of {Show(expected)}", block);
            if (read is null)
                return;
        }
    }

    private static string[]? Read(HeaderReader reader, byte[] block)
    {
        try
        {
            return [.. reader.Read(block).Select(static field => $"{Utf8(field.Name)}: {Utf8(field.Value)}")];
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static string[]? Decode(HeaderDecoder decoder, byte[] block, List<HeaderField> fields)
    {
        try
        {
            decoder.Decode(block, fields);
            return [.. fields.Select(static field => $"{field.Name}: {field.Value}")];
        }
        catch (Http2Exception)
        {
            return null;
        }
    }

    private static string Show(string[]? fields) => fields is null ? "nothing" : $"[{string.Join(", ", fields)}]";

    private static string Utf8(string bytes) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));

    private static byte[] Block(SeededRandom random)
    {
        HeaderBlock block = new();
        while (random.Chance(0.1))
            block.TableSize((ulong)random.Next(random.Chance(0.9) ? 4097 : 10_000));
        for (int left = random.Next(10); left > 0; left--)
        {
            // Mostly fields that there are.
            ulong index = random.Chance(0.97) ? 1 + (ulong)random.Next(random.Chance(0.5) ? 61 : 64) : ByteMutator.Number(random);
            switch (random.Next(6))
            {
                case 0:
                    block.Indexed(index);
                    break;
                case 1:
                    block.Named(index, Text(random), remembered: random.Chance(0.5));
                    break;
                case 2:
                    block.Secret(Names[random.Next(Names.Length)], Text(random));
                    break;
                case 3:
                    block.Field(Names[random.Next(Names.Length)], Text(random), huffman: true);
                    break;
                default:
                    block.Remembered(Names[random.Next(Names.Length)], Text(random));
                    break;
            }
        }

        return block.ToArray();
    }

    private static string Text(SeededRandom random)
    {
        byte[] text = new byte[random.Next(random.Chance(0.9) ? 20 : 5000)];
        random.Fill(text);
        if (random.Chance(0.8))
            text = Array.ConvertAll(text, static letter => (byte)(' ' + letter % 95));
        return Encoding.Latin1.GetString(text);
    }
}
