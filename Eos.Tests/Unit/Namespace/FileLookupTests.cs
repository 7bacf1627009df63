using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

/// <summary>Tests file lookup by id in a directory of several pages whose id ranges overlap.</summary>
public sealed class FileLookupTests
{
    private const int Files = 500;

    private readonly EntryPages _entries;

    public FileLookupTests()
    {
        var directory = DirectoryModel.Begun();
        for (var file = 1ul; file <= Files; file++)
            directory.Put($"{file % 10}-{file}", file);
        _entries = directory.State.Entries;
    }

    [Fact]
    public void Every_file_is_found_by_id_even_after_its_id_changes()
    {
        for (var file = 1ul; file <= Files; file++)
            Assert.Equal($"{file % 10}-{file}", _entries.FileOf(new FileId(file))?.Name);

        var seventh = _entries.FileOf(new FileId(7))!;
        var changed = _entries.Set(seventh with { File = seventh.File with { Id = new FileId(Files + 1) } });
        Assert.Null(changed.FileOf(new FileId(7)));
        Assert.Equal("7-7", changed.FileOf(new FileId(Files + 1))?.Name);
        Assert.Null(_entries.ChildOf(new DirectoryId(7)));
    }

    [Fact]
    public void A_batch_of_lookups_allocates_less_than_reading_the_directory_twice()
    {
        var reading = Allocated(() => Assert.Equal(Files, _entries.All.ToList().Count));
        var batch = Allocated(() =>
        {
            for (var file = 1ul; file <= LookupFiles.Max; file++)
                Assert.NotNull(_entries.FileOf(new FileId(file * 15)));
        });

        Assert.InRange(batch, 0, 2 * reading);
    }

    private static long Allocated(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
