using Tenet.App.CommandLine;
using Tenet.Hosting.Settings;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Tenet.App.Setup;

/// <summary>Changes values in the text of a configuration file. All else stays as the operator wrote it.</summary>
internal static class ConfigurationEdit
{
    /// <exception cref="FlagsRefusedException">The text is not YAML.</exception>
    public static FlagValues Read(string path, string text)
    {
        FlagValues values = new() { AreFromFile = true };
        ConfigurationFile.Read(path, text, values);
        return values;
    }

    /// <summary>The result is read back, because an anchor or an older name of the key can give an edit another meaning.</summary>
    /// <exception cref="IOException">The file has a form that only a person can edit.</exception>
    public static string Set(string path, string text, string name, string value)
    {
        FlagValues before = Read(path, text);
        string written = ConfigurationWriter.ValueOf(name, value);
        string edited = Find(text, name) is var (start, end) ? $"{text[..start]}: {written}{text[end..]}" : Appended(text, $"{name}: {written}");
        string Wanted(Flag flag) => flag.Name == name ? Effective(name, value) : before.Text(flag.Name);
        try
        {
            FlagValues after = Read(path, edited);
            if (FlagTable.All.All(flag => after.Text(flag.Name) == Wanted(flag)))
                return edited;
        }
        catch (FlagsRefusedException)
        {
            // The message would be about a text that nobody has seen.
        }

        throw new IOException($"cannot change only {name} in {path}. Edit that file, and repeat this command");
    }

    /// <summary>The value as a member reads it: an empty one is the default, and a number has one spelling.</summary>
    public static string Effective(string name, string value) => Read("", $"{name}: {ConfigurationWriter.ValueOf(name, value)}").Text(name);

    private static string Appended(string text, string line)
    {
        string end = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        return text + (text.EndsWith('\n') ? "" : end) + line + end;
    }

    /// <returns>The text from the end of the key to the end of its value. Of several such keys, the last one counts.</returns>
    private static (int Start, int End)? Find(string text, string name)
    {
        Parser parser = new(new StringReader(text));
        parser.Consume<StreamStart>();
        if (!parser.TryConsume<DocumentStart>(out _) || !parser.TryConsume<MappingStart>(out _))
            return null;
        (int, int)? found = null;
        while (parser.TryConsume<Scalar>(out Scalar? key))
        {
            int end = SkipValue(parser);
            if (key.Value == name)
                found = ((int)key.End.Index, text.AsSpan(0, end).TrimEnd().Length);
        }

        return found;
    }

    /// <summary>A list in block style ends with its last item, so the comments after it stay.</summary>
    private static int SkipValue(Parser parser)
    {
        ParsingEvent first = parser.Consume<ParsingEvent>();
        int end = (int)first.End.Index;
        if (first.NestingIncrease == 0)
            return end;
        while (!parser.Accept<SequenceEnd>(out _) && !parser.Accept<MappingEnd>(out _))
            end = SkipValue(parser);
        ParsingEvent last = parser.Consume<ParsingEvent>();
        return first is SequenceStart { Style: SequenceStyle.Flow } ? (int)last.Start.Index + 1 : end;
    }
}
