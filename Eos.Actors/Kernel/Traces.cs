using System.Diagnostics;

namespace Eos.Kernel;

/// <summary>The spans of a request, from its port to the disk. All are null unless somebody collects them.</summary>
internal static class Traces
{
    public const string Name = "Eos";

    /// <summary>Header and query key with the span that a request continues, as W3C writes it.</summary>
    public const string ParentKey = "traceparent";

    private static readonly ActivitySource Source = new(Name);

    public static bool AreCollected => Source.HasListeners();

    /// <summary>A request at a port. Whatever span the thread has is not its parent.</summary>
    /// <param name="parent">What the caller says; anything but a span is ignored.</param>
    public static Activity? BeginRequest(string name, string? parent = null)
    {
        Activity.Current = null;
        _ = ActivityContext.TryParse(parent, null, isRemote: true, out var context);
        return Source.StartActivity(name, ActivityKind.Server, context);
    }

    /// <summary>A step of the request that is being traced. Background work begins no traces.</summary>
    public static Activity? BeginStep(string name) =>
        Activity.Current is { Recorded: true, IsStopped: false } ? Source.StartActivity(name) : null;
}
