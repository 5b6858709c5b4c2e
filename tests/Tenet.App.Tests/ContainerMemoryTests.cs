namespace Tenet.App.Tests;

public sealed class ContainerMemoryTests
{
    [Theory]
    [InlineData("0::/", "/", "cgroup2 cgroup rw", "memory.max=100", 100L)]
    [InlineData("0::/", "/", "cgroup2 cgroup rw", "memory.max=max", long.MaxValue)]
    [InlineData("0::/", "/", "cgroup2 cgroup rw", "cpu.max=1", null)]
    [InlineData("0::/pod/one", "/", "cgroup2 cgroup2 rw,nsdelegate", "pod/memory.max=100 pod/one/memory.max=max pod/two/memory.max=5", 100L)]
    [InlineData("5:cpu:/\n4:memory:/pod/one\n0::/", "/", "cgroup cgroup rw,memory", "memory.limit_in_bytes=900 pod/one/memory.limit_in_bytes=100", 100L)]
    [InlineData("4:memory:/docker/one", "/docker/one", "cgroup cgroup rw,memory", "memory.limit_in_bytes=100", 100L)]
    public void The_limit_is_the_lowest_of_the_cgroup_and_its_parents(string groups, string root, string mount, string files, long? limit)
    {
        using TemporaryDirectory scratch = new();
        File.WriteAllText(scratch["cgroup"], groups + "\n");
        File.WriteAllText(scratch["mountinfo"], $"1 0 0:1 / / rw - ext4 /dev/sda rw\n2 1 0:2 / /none rw - cgroup cgroup rw,cpu\n3 1 0:3 {root} {scratch.Path} ro shared:9 - {mount}\n");
        foreach (string[] file in files.Split(' ').Select(static file => file.Split('=')))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(scratch[file[0]])!);
            File.WriteAllText(scratch[file[0]], file[1] + "\n");
        }

        Assert.Equal(limit, ContainerMemory.Find(scratch.Path)?.ReadLimit());
    }
}
