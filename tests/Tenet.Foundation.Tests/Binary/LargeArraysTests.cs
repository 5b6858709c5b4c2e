using Tenet.Foundation.Binary;

namespace Tenet.Foundation.Tests.Binary;

public class LargeArraysTests
{
    [Fact]
    public void A_refused_allocation_is_repeated_after_a_full_collection()
    {
        List<int> collections = [];
        byte[] bytes = LargeArrays.Create(collections, static seen =>
        {
            seen.Add(GC.CollectionCount(GC.MaxGeneration));
            return seen.Count < 2 ? throw new InsufficientMemoryException() : new byte[3];
        });

        Assert.Equal(3, bytes.Length);
        Assert.True(collections[1] > collections[0]);
    }

    [Fact]
    public void An_array_that_cannot_fit_is_refused_in_the_end() => Assert.Throws<OutOfMemoryException>(static () => LargeArrays.Allocate(int.MaxValue));

    [Fact]
    public void Another_failure_is_not_repeated()
    {
        int calls = 0;
        Assert.Throws<FormatException>(() => LargeArrays.Create<int, byte[]>(0, _ => throw new FormatException($"call {++calls}")));
        Assert.Equal(1, calls);
    }
}
