using Tenet.Bolt.Files;
using Tenet.Bolt.Pages;
using Tenet.Bolt.Space;
using Tenet.Foundation;

namespace Tenet.Bolt.Trees;

/// <summary>
/// The B+tree of a bucket: the committed pages and, in a write transaction, the decoded nodes on the paths to changes. The page of a node
/// counts as freed when it is decoded.
/// </summary>
internal sealed partial class Tree
{
    /// <summary>The maximum depth. A branch has at least two children, so no tree in a file is deeper; more levels mean a cycle.</summary>
    internal const int DepthMax = 64;

    /// <summary>The number of entries at which a node is split immediately, so that inserting into its middle stays cheap.</summary>
    private const int LargeNode = 1024;

    private readonly PageSource _pages;
    private readonly PageLedger? _ledger;
    private readonly long _inlineOffset;

    /// <summary>The path from the root to the leaf that was decoded last; created at the first change.</summary>
    private Node[] _pathNodes = [];
    private int[] _pathIndexes = [];
    private int _depth;

    /// <summary>The last leaf of the tree, while ascending keys are appended to it.</summary>
    private Node? _tail;

    /// <param name="pages">The committed state.</param>
    /// <param name="ledger">The writer's ledger; null in a read transaction.</param>
    /// <param name="rootPage">The root page; 0 for an inline bucket.</param>
    /// <param name="inlinePage">The page image of an inline bucket.</param>
    /// <param name="inlineOffset">The offset of the image in the file, for messages.</param>
    public Tree(PageSource pages, PageLedger? ledger, ulong rootPage, ReadOnlyMemory<byte> inlinePage = default, long inlineOffset = 0)
    {
        _pages = pages;
        _ledger = ledger;
        _inlineOffset = inlineOffset;
        RootPage = rootPage;
        InlinePage = inlinePage;
    }

    /// <summary>The root page; 0 if the tree is a single inline leaf.</summary>
    public ulong RootPage { get; private set; }

    /// <summary>The leaf of an inline tree.</summary>
    public ReadOnlyMemory<byte> InlinePage { get; private set; }

    /// <summary>The root node, after a change below it.</summary>
    public Node? Root { get; private set; }

    /// <summary>Incremented with each change.</summary>
    public int Version { get; private set; }

    /// <summary>Gets a page of this tree; 0 is the inline page.</summary>
    public PageView View(ulong page) => page == 0 ? new PageView(InlinePage.Span, _pages.Path, _inlineOffset) : _pages.Page(page);

    /// <summary>Gets a page for a cursor that enters it. A wrong branch would make the cursor skip records, so branches are verified too.</summary>
    public PageView Enter(ulong page) => page == 0 ? View(0) : _pages.VerifiedPage(page);

    /// <summary>Gets a page that a cursor has entered.</summary>
    public PageView Entered(ulong page) => page == 0 ? View(0) : _pages.PageAgain(page);

    public bool HasChecksum(ulong page) => page != 0 && _pages.HasChecksum(page);

    /// <inheritdoc cref="PageSource.Announce"/>
    public void Announce(ulong page, Action<long, int> beforeRead)
    {
        if (page == 0)
            beforeRead(_inlineOffset, InlinePage.Length);
        else
            _pages.Announce(page, beforeRead);
    }

    /// <summary>Finds a key.</summary>
    public bool TryFind(scoped ReadOnlySpan<byte> key, out uint flags, out ReadOnlySpan<byte> value)
    {
        ulong page = RootPage;
        Node? node = Root;
        while (node is not null)
        {
            int index = node.IsLeaf ? node.Search(key, out bool found) : FoundChild(node, key, out found);
            if (node.IsLeaf)
            {
                flags = found ? node[index].Flags : 0;
                value = found ? node[index].Value.Span : default;
                return found;
            }

            page = node[index].Page;
            node = node[index].Child;
        }

        return TryFindInPages(page, key, out flags, out value);
    }

    /// <summary>Same as <see cref="TryFind"/>, for a value that is kept.</summary>
    /// <param name="key">The key.</param>
    /// <param name="flags">The element's flags.</param>
    /// <param name="value">The value.</param>
    /// <param name="offset">The offset of the value in the file; 0 if it is not in the file yet.</param>
    public bool TryFindMemory(ReadOnlySpan<byte> key, out uint flags, out ReadOnlyMemory<byte> value, out long offset)
    {
        flags = 0;
        value = default;
        offset = 0;
        ulong page = RootPage;
        Node? node = Root;
        while (node is { IsLeaf: false })
        {
            int child = node.ChildIndex(key);
            page = node[child].Page;
            node = node[child].Child;
        }

        bool found;
        int index;
        if (node is not null)
        {
            index = node.Search(key, out found);
            if (!found)
                return false;
            flags = node[index].Flags;
            value = node[index].Value;
            return true;
        }

        PageView view = Descend(ref page, key);
        index = view.Search(key, out found);
        if (!found)
            return false;
        flags = view.Flags(index);
        value = ValueMemory(page, view, index, out offset);
        return true;
    }

    /// <summary>Gets the value of an element as memory.</summary>
    public ReadOnlyMemory<byte> ValueMemory(ulong page, in PageView view, int index, out long offset)
    {
        Range range = view.ValueRange(index);
        int length = range.End.Value - range.Start.Value;
        offset = (page == 0 ? _inlineOffset : _pages.OffsetOf(page)) + range.Start.Value;
        return page == 0 ? InlinePage[range] : _pages.Memory(offset, length);
    }

    /// <summary>Sets a key. Neither memory may change before the commit.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="flags"><see cref="PageFlags.BucketElement"/> or 0; an existing entry must have the same.</param>
    public void Put(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, uint flags)
    {
        NodeEntry entry = new() { Key = key, Value = value, Flags = flags };
        if (_tail is not null && _tail.LastKey.SequenceCompareTo(key.Span) < 0)
        {
            Version++;
            _tail.Append(entry);
            return;
        }

        Node leaf = DecodePathTo(key.Span, out bool isLast);
        int index = leaf.Search(key.Span, out bool found);
        if (found && (leaf[index].Flags & PageFlags.BucketElement) != flags)
            throw new InvalidOperationException("incompatible value");
        Version++;
        if (found)
        {
            leaf[index].Value = value;
            return;
        }

        leaf.Insert(index, entry);
        bool appended = index == leaf.Count - 1;
        _tail = appended && isLast ? leaf : null;
        if (!appended && leaf.Count > LargeNode)
            SplitLarge(_depth, leaf);
    }

    /// <summary>Removes a key.</summary>
    /// <returns>False if it was not there.</returns>
    public bool Delete(ReadOnlySpan<byte> key, uint flags)
    {
        if (!TryFind(key, out uint present, out _))
            return false;
        if ((present & PageFlags.BucketElement) != flags)
            throw new InvalidOperationException("incompatible value");
        Node leaf = DecodePathTo(key, out _);
        int index = leaf.Search(key, out bool found);
        Invariant.That(found, $"a key that was found is not in the leaf taken apart");
        Version++;
        _tail = null;
        leaf.RemoveAt(index);
        return true;
    }

    /// <summary>Has the commit write the pages on the way to a key again.</summary>
    public void Touch(ReadOnlySpan<byte> key)
    {
        Version++;
        DecodePathTo(key, out _);
    }

    /// <summary>Finds the leaf page that may contain a key.</summary>
    /// <param name="page">The page to start at; the leaf page afterwards.</param>
    /// <param name="key">The key.</param>
    public PageView Descend(scoped ref ulong page, scoped ReadOnlySpan<byte> key)
    {
        PageView view = View(page);
        for (int depth = 0; !view.IsLeaf; depth++)
        {
            if (depth == DepthMax)
                ThrowTooDeep(page);
            page = view.Child(view.ChildIndex(key));
            view = _pages.Page(page);
        }

        return view;
    }

    internal void ThrowTooDeep(ulong page) => throw new CorruptionException(
        _pages.Path, _pages.OffsetOf(page), $"a tree of at most {DepthMax} levels", $"page {page} still deeper, so pages refer to each other in a circle");

    private static int FoundChild(Node node, ReadOnlySpan<byte> key, out bool found)
    {
        found = true;
        return node.ChildIndex(key);
    }

    private bool TryFindInPages(ulong page, scoped ReadOnlySpan<byte> key, out uint flags, out ReadOnlySpan<byte> value)
    {
        PageView view = Descend(ref page, key);
        int index = view.Search(key, out bool found);
        flags = found ? view.Flags(index) : 0;
        value = found ? view.Value(index) : default;
        return found;
    }

    /// <summary>Decodes the pages from the root to the key's leaf and stores the path.</summary>
    private Node DecodePathTo(ReadOnlySpan<byte> key, out bool isLast)
    {
        Node node = TakeApartRoot();
        isLast = true;
        _depth = 0;
        while (!node.IsLeaf)
        {
            if (_depth == DepthMax)
                ThrowTooDeep(RootPage);
            int index = node.ChildIndex(key);
            isLast &= index == node.Count - 1;
            _pathNodes[_depth] = node;
            _pathIndexes[_depth] = index;
            _depth++;
            node = TakeApartChild(node, index);
        }

        return node;
    }

    private Node TakeApartRoot()
    {
        if (Root is not null)
            return Root;
        _pathNodes = new Node[DepthMax];
        _pathIndexes = new int[DepthMax];
        Root = RootPage == 0 ? Node.Decode(View(0), InlinePage) : TakeApart(RootPage);
        return Root;
    }

    private Node TakeApartChild(Node parent, int index) => parent[index].Child ??= TakeApart(parent[index].Page);

    private Node TakeApart(ulong page)
    {
        Invariant.That(_ledger is not null, $"page {page} is changed in a read transaction");
        uint count = _pages.CountOf(page);

        // The content is written again with a new checksum, which would make damage look right.
        Node node = Node.Decode(_pages.VerifiedPage(page), _pages.Memory(_pages.OffsetOf(page), (int)count * _pages.Meta.PageSize));

        // A damaged length hides the checksum, and would free the pages of a neighbour. bbolt leaves at most one page unused.
        if (count > 1 && node.ByteSize < (count - 1L) * _pages.Meta.PageSize && !_pages.HasChecksum(page))
            throw new CorruptionException(_pages.Path, _pages.OffsetOf(page), $"the pages for {node.ByteSize} bytes", $"{count} pages");
        _ledger.Free(page, count);
        return node;
    }

    /// <summary>Splits a node in half, and then its parent if that has become too large.</summary>
    private void SplitLarge(int depth, Node node)
    {
        _tail = null;
        Node right = node.SplitOff(node.Count / 2);
        NodeEntry rightEntry = new() { Key = right[0].Key, Child = right };
        if (depth == 0)
        {
            Root = new Node(isLeaf: false, capacity: 2);
            Root.Append(new NodeEntry { Key = node[0].Key, Child = node });
            Root.Append(rightEntry);
            return;
        }

        Node parent = _pathNodes[depth - 1];
        int index = _pathIndexes[depth - 1];
        // The first child may have received keys below the one of its element here.
        parent[index].Key = node[0].Key;
        parent.Insert(index + 1, rightEntry);
        if (parent.Count > LargeNode)
            SplitLarge(depth - 1, parent);
    }
}
