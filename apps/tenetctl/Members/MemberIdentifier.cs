using System.Globalization;
using Tenet.Client.Calls;
using Tenet.Client.Calls.Methods;
using Tenet.CommandLine;
using Tenet.Ctl.Connection;
using Tenet.Ctl.Usage;
using Tenet.Protocol.Errors;
using Tenet.Protocol.Etcdserverpb;

namespace Tenet.Ctl.Members;

/// <summary>A member as the user has named it: by its name, or by its ID in hexadecimal. A name such as <c>db1</c> looks like both.</summary>
internal sealed class MemberIdentifier
{
    private readonly string _text;
    private readonly ulong? _id;

    /// <summary>What etcdctl says if the text is no ID. Scripts may look for it.</summary>
    private readonly string _refusal;

    /// <param name="text">The argument.</param>
    /// <param name="refusal">Makes etcdctl's error from that of Go's parser.</param>
    public MemberIdentifier(string text, Func<string, string>? refusal = null)
    {
        bool isHex = text.Length > 0 && text.All(char.IsAsciiHexDigit);
        string problem = $"strconv.ParseUint: parsing {GoQuote.Text(text)}: {(isHex ? "value out of range" : "invalid syntax")}";
        _text = text;
        _id = isHex && ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : null;
        _refusal = refusal?.Invoke(problem) ?? problem;
    }

    /// <summary>Takes the only argument of a command.</summary>
    /// <exception cref="CommandException">There is none, or more than one.</exception>
    public static MemberIdentifier OfArgument(Invocation invocation) =>
        new(invocation.RequireArgument(), static problem => $"bad member ID arg ({problem}), expecting ID in Hex");

    /// <summary>Gets the member's ID. An ID that no member has is returned too, so that the cluster refuses it in its own words.</summary>
    /// <exception cref="CommandException">No member has the name, the text fits several members, or the members cannot be listed.</exception>
    public async Task<ulong> ResolveAsync(Session session)
    {
        if (_id is { } id && !await IsAlsoNameAsync(session))
            return id;

        // A member that is behind may know a former owner of the name.
        MemberListResponse list = await session.CallAsync(ClusterMethods.MemberList, new MemberListRequest { Linearizable = true });
        return Find(list.Members)?.ID ?? _id ?? throw Unknown(list.Members);
    }

    /// <returns>Null if the text fits none of them.</returns>
    /// <exception cref="CommandException">It fits several.</exception>
    public Member? Find(IEnumerable<Member> members)
    {
        Member[] fitting = [.. members.Where(member => member.ID == _id || HasName(member))];
        if (fitting.Length <= 1)
            return fitting.FirstOrDefault();
        string named = string.Join(" or ", fitting.Where(HasName).Select(Unmistakable));
        throw new CommandException(ExitCode.Error, fitting.FirstOrDefault(member => !HasName(member)) is { } byId
            ? $"{_text} is the ID of one member and the name of another. Use {Unmistakable(byId)} for the member with that ID, and {named} for the one with that name"
            : $"{fitting.Length} members have the name {PrintedText.Name(_text)}. Use an ID: {named}");

        // A leading zero changes a name, but not an ID.
        string Unmistakable(Member member) => member.ID == _id ? $"0{_text}" : $"{member.ID:x}";
    }

    /// <summary>A member that has not started has an empty name, which names nobody.</summary>
    private bool HasName(Member member) => member.Name.Length > 0 && member.Name == _text;

    /// <summary>Needs no quorum and no right, so that an ID works wherever it does with etcdctl.</summary>
    private async Task<bool> IsAlsoNameAsync(Session session)
    {
        try
        {
            return (await session.TryCallAsync(ClusterMethods.MemberList, new MemberListRequest(), session.Bounded)).Members.Any(HasName);
        }
        catch (CallException failure) when (failure.Code == StatusCode.DeadlineExceeded)
        {
            throw session.ToCommandException(failure);
        }
        catch (CallException)
        {
            // The request itself says why, if it is refused too.
            return false;
        }
    }

    private CommandException Unknown(IEnumerable<Member> members)
    {
        IEnumerable<string> known = members.Select(static member => member.Name.Length > 0 ? PrintedText.Name(member.Name) : $"{member.ID:x} (no name until it has started)");
        return new(ExitCode.BadArguments, $"{_refusal}\nNo member has the name {GoQuote.Text(_text)}. The members are: {string.Join(", ", known.Order(StringComparer.Ordinal))}");
    }
}
