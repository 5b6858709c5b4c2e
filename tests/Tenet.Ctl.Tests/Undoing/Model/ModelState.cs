using System.Collections.Immutable;

namespace Tenet.Ctl.Tests.Undoing.Model;

/// <summary>A change of one key. A value is null where the key does not exist, and the author if authentication was off.</summary>
internal sealed record ModelChange(long Revision, string? Author, string Key, string? Before, string? After)
{
    public string Kind => (Before, After) switch
    {
        (null, _) => "created",
        (_, null) => "deleted",
        _ => "changed",
    };
}

/// <summary>A state with all that has led to it, also before a restore.</summary>
internal sealed record ModelState(long Revision, ImmutableList<ModelChange> Changes, ImmutableSortedSet<string> Users, bool NeedsLogin, ImmutableList<ModelMoment> Moments)
{
    public static ModelState Empty { get; } = new(1, [], [], false, []);

    public IEnumerable<(string Key, string Value)> Keys =>
        Changes.GroupBy(static each => each.Key).Select(static all => all.Last()).Where(static last => last.After is not null)
            .OrderBy(static last => last.Key, StringComparer.Ordinal).Select(static last => (last.Key, last.After!));

    /// <summary>The keys as <c>get</c> prints them.</summary>
    public string Printed => string.Concat(Keys.Select(static each => $"{each.Key}\n{each.Value}\n"));

    public string? ValueOf(string key) => Changes.FindLast(each => each.Key == key)?.After;

    /// <summary>Writes keys in one revision.</summary>
    public ModelState With(string user, IEnumerable<(string Key, string? Value)> writes)
    {
        ModelChange[] made = [.. writes.Select(each => new ModelChange(Revision + 1, NeedsLogin ? user : null, each.Key, ValueOf(each.Key), each.Value))];
        return made.Length == 0 ? this : this with { Revision = Revision + 1, Changes = Changes.AddRange(made) };
    }
}

/// <summary>A state, a time at which it was current, and the point that the cluster gave for that time.</summary>
internal sealed record ModelMoment(ModelState State, string Time, string Point);
