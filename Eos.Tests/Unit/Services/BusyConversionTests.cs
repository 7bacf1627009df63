using Eos.Fst;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

public class BusyConversionTests
{
    private const string Path = "/eos/dev/f";

    [Fact]
    public void The_conversion_of_a_large_file_copies_nothing_until_its_writer_has_paused()
    {
        var eos = new NamespaceInMemory();
        eos.Put(Path);
        var update = Assert.IsType<Redirect>(eos.Do(h => new OpenUpdate(h, Path)));
        Assert.IsType<FstProtocol.Committed>(eos.Commit(update, 200_000_000));

        eos.Now += TimeSpan.FromSeconds(5);
        Assert.Equal(Errno.Busy, Convert()?.Why);
        Assert.Empty(eos.Ordered);

        // The job now gets as far as the placement, for which the only disk is too small.
        eos.Now += TimeSpan.FromSeconds(10);
        Assert.Equal(Errno.NoSpace, Convert()?.Why);

        Refusal? Convert()
        {
            var item = new SourceItem(update.File, eos.FindOwner(update.File)!.Value, null);
            var wanted = new Conversion(LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32), "default");
            var job = new ConversionJob(item, wanted, new JobStart(eos.Head(), eos.Facts, JobOptions.OfCommand));
            return Assert.IsType<JobResult>(eos.Do(context => job.RunAsync(context))).Failure;
        }
    }
}
