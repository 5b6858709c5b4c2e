using Tenet.Archive;
using Tenet.Foundation.Files.Simulation;
using Tenet.Raft;
using Tenet.Raft.Wire;

namespace Tenet.Server.Tests.Archiving;

/// <summary>A member that starts again stamps old entries with the time of its start. No time is given a state that had ended by then.</summary>
public sealed class LateMarkTests
{
    private const string Cluster = "c1";

    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <param name="marks">
    /// What follows a timed mark, half an hour after the wanted time. Each letter is an entry with its mark: "c" changes the keys, "s" leaves them the same,
    /// and a capital is timed. A blank begins a new object.
    /// </param>
    /// <param name="isGiven">False if the keys may have changed before the wanted time.</param>
    [Theory]
    [InlineData("C", true)]
    [InlineData("s", true)]
    [InlineData("ssC", true)]
    [InlineData("s s C", true)]
    [InlineData("sSc", true)]
    [InlineData("s S c", true)]
    [InlineData("c", false)]
    [InlineData("sc", false)]
    [InlineData("sscC", false)]
    [InlineData("s c C", false)]
    [InlineData("s s s s s s s s s s c", false)]
    public void A_time_before_late_marks_is_given_only_if_the_keys_cannot_have_changed(string marks, bool isGiven)
    {
        SimFileSystem disk = new();
        disk.CreateDirectory("/archive");
        ArchiveObjects archive = new(new DirectoryStore(disk, "/archive"));
        ArchivePoint point = new(1, 1, Start);
        Write(archive, [new ArchiveMark(point, IsTimed: true)]);
        point = point with { Time = Start.AddHours(1) };
        foreach (string letters in marks.Split(' '))
        {
            List<ArchiveMark> each = [];
            foreach (char letter in letters)
            {
                point = new ArchivePoint(point.Index + 1, point.Revision + (letter is 'c' or 'C' ? 1 : 0), point.Time.AddSeconds(1));
                each.Add(new ArchiveMark(point, IsTimed: char.IsUpper(letter)));
            }

            Write(archive, each);
        }

        if (isGiven)
            Assert.Equal(1UL, Find());
        else
            Assert.Contains("cannot tell which state was current", Assert.Throws<ArchiveException>(() => Find()).Message, StringComparison.Ordinal);

        ulong Find() => TimeSearch.Find(archive, ArchiveCatalog.Read(archive, Cluster, default), Start.AddMinutes(30), Start.AddDays(1), default);
    }

    private static void Write(ArchiveObjects archive, List<ArchiveMark> marks)
    {
        ObjectName name = new(Cluster, ObjectKind.Log, marks[0].Point.Index, marks[^1].Point);
        archive.Write(name, new ObjectHeader { Untimed = ObjectHeader.UntimedOf(marks) }, Fill, default);

        void Fill(Stream target)
        {
            using BinaryWriter body = new(target, System.Text.Encoding.UTF8, leaveOpen: true);
            foreach (ArchiveMark mark in marks)
            {
                EntriesObject.WriteEntry(body, RaftCodec.ToBytes(new Entry(1, mark.Point.Index, EntryType.Normal, new byte[1])));
                EntriesObject.WriteMark(body, mark.Point);
            }
        }
    }
}
