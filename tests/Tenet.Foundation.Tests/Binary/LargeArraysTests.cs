using Tenet.Foundation.Binary;
using Tenet.Foundation.Guests;

namespace Tenet.Foundation.Tests.Binary;

/// <summary>They count the collections of the whole process, and change whose it is.</summary>
[CollectionDefinition(nameof(LargeArraysTests), DisableParallelization = true)]
[Collection(nameof(LargeArraysTests))]
public class LargeArraysTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_refused_allocation_is_repeated_and_only_a_program_forces_a_full_collection_before(bool isProgram)
    {
        ProcessOwner.IsTenet = isProgram;
        List<int> collections = [];
        byte[] bytes = LargeArrays.Create(collections, static seen =>
        {
            seen.Add(GC.CollectionCount(GC.MaxGeneration));
            return seen.Count < 2 ? throw new InsufficientMemoryException() : new byte[3];
        });

        ProcessOwner.IsTenet = false;
        Assert.Equal(3, bytes.Length);
        Assert.Equal(isProgram, collections[1] > collections[0]);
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
