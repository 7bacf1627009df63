using Eos.Api;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Services;

/// <summary>Applies the lifecycle rules of buckets. While this service is off, <see cref="LruService"/> does.</summary>
internal sealed class LifecycleService : IService
{
    public string Name => SpaceKeys.Lifecycle;

    public bool IsOn(ServiceContext facts) => IsEnabled(facts);

    public int MaxConcurrency(ServiceContext facts) => facts.Number("lru.ntx");

    public IEnumerable<Source> Sources(ServiceContext facts)
    {
        var interval = TimeSpan.FromSeconds(facts.Number(LayoutPolicy.DefaultSpace, "lru.interval"));
        return [new("index", new FileSource.Lifecycles(), interval, Plan) { IsPersistent = true }];
    }

    public static bool IsEnabled(ServiceContext facts) =>
        facts.View.Configuration.IsOn(LayoutPolicy.DefaultSpace, SpaceKeys.Lifecycle);

    public static Job? PlanBucket(WalkedDirectory bucket) =>
        bucket.Record.Attributes.ContainsKey(ObjectAttributes.Lifecycle)
            ? new Job($"apply the lifecycle rules of {bucket.Path}", start => new BucketExpiryJob(bucket, start))
            : null;

    private static Job? Plan(SourceItem item, ServiceContext facts, Tally tally) =>
        !LruService.IsSpared(item.Walked!, facts) ? PlanBucket(item.Walked!) : null;
}
