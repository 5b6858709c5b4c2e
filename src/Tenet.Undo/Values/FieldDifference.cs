using System.Globalization;
using System.Text.Json.Nodes;

namespace Tenet.Undo.Values;

/// <summary>Compares two objects field by field, in the order of the names.</summary>
/// <param name="isHidden">A field for which this holds on either side is only named. No line has any of its content.</param>
internal sealed class FieldDifference(Func<Field, bool> isHidden)
{
    private const string Hidden = "(hidden)";

    public IEnumerable<ChangedLine> Of(Field? old, Field? fresh)
    {
        Field[] sides = [.. new[] { old, fresh }.OfType<Field>()];
        if (sides is [var one, var other] && Json(one) == Json(other))
            return [];
        if (sides.Any(isHidden))
            return sides.Select(side => new ChangedLine(side == fresh, Hidden, Field: side));
        if (!sides.Any(static side => side.Value is JsonObject { Count: > 0 } or JsonArray { Count: > 0 }))
            return TextDifference.Of(Scalar(old), Scalar(fresh)).Select(line => line with { Field = line.IsNew ? fresh : old });
        if (sides.All(static side => side.Value is JsonObject))
            return sides.SelectMany(static side => side.Names()).Distinct().Order(StringComparer.Ordinal).SelectMany(name => Of(old?.Child(name), fresh?.Child(name)));
        if (sides.All(static side => side.Value is JsonArray))
            return Pairs(old?.Items() ?? [], fresh?.Items() ?? []).SelectMany(pair => OfItems(pair.Old, pair.New));
        return Replaced(old, fresh);
    }

    /// <summary>As in YAML, a text has quotes only where it would read as something else.</summary>
    private static string? Scalar(Field? field)
    {
        if (Field.TextOf(field?.Value) is not { } text)
            return field is null ? null : Json(field);
        bool misleads = text is "" or "true" or "false" or "null" or "{}" or "[]" or Hidden or ['"', .., '"'] || double.TryParse(text, CultureInfo.InvariantCulture, out _);
        return misleads ? $"\"{text}\"" : text;
    }

    private static string Json(Field field) => field.Value?.ToJsonString() ?? "null";

    /// <summary>Matches the items of two lists, so that an inserted item does not make all later ones differ.</summary>
    private static IEnumerable<(Field? Old, Field? New)> Pairs(Field[] old, Field[] fresh)
    {
        (int i, int j) = (0, 0);
        foreach (Hunk hunk in Alignment.Hunks<string>(Identities(old), Identities(fresh)).Append(new(old.Length, 0, fresh.Length, 0)))
        {
            while (i < hunk.OldEnd || j < hunk.NewEnd)
                yield return (i < hunk.OldEnd ? old[i++] : null, j < hunk.NewEnd ? fresh[j++] : null);
        }

        static string[] Identities(Field[] items) => Array.ConvertAll(items, static item => Field.TitleOf(item.Value) ?? Json(item));
    }

    private IEnumerable<ChangedLine> OfItems(Field? old, Field? fresh) => Field.TitleOf(old?.Value) == Field.TitleOf(fresh?.Value) ? Of(old, fresh) : Replaced(old, fresh);

    private IEnumerable<ChangedLine> Replaced(Field? old, Field? fresh) => Of(old, null).Concat(Of(null, fresh));
}
