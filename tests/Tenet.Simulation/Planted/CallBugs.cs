using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Tenet.Protocol.Calls;
using Tenet.Server;
using Tenet.Server.Loops;
using Tenet.State.Auth;
using Tenet.State.Mvcc;

namespace Tenet.Simulation.Planted;

/// <summary>A fault in the large answers of the KV service.</summary>
internal abstract class AnswerBug : PlantedBug
{
    public sealed override void BeforeSending(AnswerCursor cursor)
    {
        if (cursor.GetType().GetField("_message", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(cursor) is PendingAnswer answer)
            Spoil(answer);
    }

    protected abstract void Spoil(PendingAnswer answer);
}

/// <summary><see cref="ResponseLayout"/> mixes up the records of two ranges of a transaction. The message is well-formed, and has the announced length.</summary>
internal sealed class LayoutSwapsRanges : AnswerBug
{
    protected override void Spoil(PendingAnswer answer)
    {
        Dictionary<object, RecordList> lists = ListsOf(LayoutOf(answer));
        if (answer.Response is not Protocol.Etcdserverpb.TxnResponse { Responses: [{ ResponseRange: { } first }, .., { ResponseRange: { } last }] })
            return;
        if (lists.TryGetValue(first, out RecordList? ofFirst) && lists.TryGetValue(last, out RecordList? ofLast))
            (lists[first], lists[last]) = (ofLast, ofFirst);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_layout")]
    private static extern ref ResponseLayout LayoutOf(PendingAnswer answer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_lists")]
    private static extern ref Dictionary<object, RecordList> ListsOf(ResponseLayout layout);
}

/// <summary>An answer does not give back what it has charged for the records that it kept.</summary>
internal sealed class ChargeNotReleased : AnswerBug
{
    protected override void Spoil(PendingAnswer answer) => ChargedOf(answer) = 0;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_charged")]
    private static extern ref long ChargedOf(PendingAnswer answer);
}

/// <summary>The permission check goes on using what a user could read before a revocation.</summary>
internal sealed class ReadSurvivesRevocation : PlantedBug
{
    private const string Name = "limited";

    private (int Grants, KeySet[] Readable)? _widest;
    private AuthView? _seen;

    public override void AfterTurn(Member member, ITurn turn)
    {
        AuthView view = member.Engine.Data.Auth.Current;
        if (view == _seen || !view.Enabled)
            return;
        _seen = view;
        var right = UserPermissions.Of(view.FindUser(Name)!, view.Roles);
        int grants = view.FindRole(Name)!.KeyPermission.Count;
        if (_widest is { } widest && widest.Grants > grants)
            PermissionsOf(view)[Name] = right with { Readable = widest.Readable };
        else
            _widest = (grants, right.Readable);
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_permissions")]
    private static extern ref ConcurrentDictionary<string, UserPermissions> PermissionsOf(AuthView view);
}
