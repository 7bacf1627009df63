using Eos.Operations;
using Eos.Views;

namespace Eos.Services;

/// <summary>Removes the hidden files that unfinished uploads leave behind.</summary>
internal sealed class TrackerService : IService
{
    public string Name => "tracker";

    public bool IsOn(ServiceContext facts) => ServiceKeys.IsOn(facts.Instance, "tracker.status");

    public int MaxConcurrency(ServiceContext facts) => 4;

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var interval = TimeSpan.FromSeconds(facts.Number("tracker.interval"));
        return [new("index", new FileSource.Unfinished(), interval, Plan) { IsPersistent = true, StartsLate = true }];
    }

    private static Job Plan(SourceItem item, ServiceContext facts, Tally tally)
    {
        var oldest = facts.Now - TimeSpan.FromSeconds(facts.Number("tracker.age"));
        return new Job($"check {item.Name}", start => new LeftOverJob(item, oldest, start));
    }
}
