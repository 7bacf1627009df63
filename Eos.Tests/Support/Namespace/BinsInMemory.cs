using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>Runs the services that charge and trim the recycle bins of an in-memory instance.</summary>
internal sealed class BinsInMemory(NamespaceInMemory eos)
{
    private readonly QuotaCensus _census = new();

    /// <summary>Lets time pass, and then runs each service once.</summary>
    public void RunAfter(TimeSpan time)
    {
        eos.Now += time;
        eos.AddFilesystem(1);
        Measure();
        var trim = new RecycleTrimOperation(eos.Head(), _census.Oversized, eos.Facts);
        Assert.Single(Assert.IsType<Report>(eos.Do(trim.RunAsync)).Lines);
        Measure();
    }

    private void Measure()
    {
        eos.Settle();
        Assert.IsType<Done>(eos.Do(new QuotaCensusOperation(eos.Head(), _census, eos.Facts).RunAsync));
    }
}
