using Tenet.Client.Connections;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Output;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Findings;

namespace Tenet.Ctl.Contexts;

/// <summary>What <c>context list</c> and <c>context current</c> print.</summary>
internal static class ContextReports
{
    public static Report Current(string name) => new()
    {
        Simple = writer => writer.Line(name),
        Json = json => json.BeginObject().Name("name").Text(name).EndObject(),
        Table = () => [["name"], [name]],
    };

    /// <summary>A context that cannot be read is listed with the reason.</summary>
    public static Report List(ContextStore store)
    {
        string current = store.Current;
        Listed[] contexts = [.. store.Names.Select(name => Read(store, name)), new(ContextStore.Local, "", [], "")];
        string[][] rows = [["CURRENT", "NAME", "ENDPOINTS", "FILE"], .. contexts.Select(one => (string[])[one.Name == current ? "*" : "", one.Name, PlaceOf(one), PrintedText.Sentence(one.File)])];
        int[] widths = [.. rows[0].Select((_, column) => rows.Max(row => row[column].Length))];
        return new()
        {
            Simple = writer => Array.ForEach(rows, row => writer.Line(string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd())),
            Table = () => rows,
            Json = json =>
            {
                json.BeginArray();
                foreach (Listed one in contexts)
                {
                    json.BeginObject().Name("name").Text(one.Name).Name("current").Truth(one.Name == current).Name("endpoints").BeginArray();
                    Array.ForEach(one.Endpoints, endpoint => json.Text(endpoint));
                    json.EndArray().Name("file").Text(one.File).Name("problem").Text(one.Problem).EndObject();
                }

                json.EndArray();
            },
        };
    }

    private static string PlaceOf(Listed one) => PrintedText.Sentence(one switch
    {
        { Name: ContextStore.Local } => "(this machine)",
        { Problem: not "" } => $"({one.Problem})",
        _ => string.Join(',', one.Endpoints),
    });

    private static Listed Read(ContextStore store, string name)
    {
        string path = store.PathOf(name);
        try
        {
            path = ConnectionFile.ReadOne(path).Link is { Length: > 0 } link ? link : path;
            return new(name, path, [.. ConnectionFile.Read(path).Endpoints.Select(Phrases.WithoutUrlSecrets)], "");
        }
        catch (ConnectionFileException unusable)
        {
            return new(name, path, [], unusable.Message);
        }
    }

    private sealed record Listed(string Name, string File, string[] Endpoints, string Problem);
}
