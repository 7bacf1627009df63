using System.Diagnostics;

namespace Eos.Kernel;

/// <summary>Creates a request's tracing spans, from endpoint to disk. They are null without a listener.</summary>
internal static class Traces
{
    public const string Name = "Eos";

    /// <summary>The header and query key that carries the parent span, in W3C format.</summary>
    public const string ParentKey = "traceparent";

    private static readonly ActivitySource Source = new(Name);

    public static bool AreCollected => Source.HasListeners();

    /// <summary>Starts the span of an incoming request, ignoring the thread's current span.</summary>
    /// <param name="parent">The caller's <c>traceparent</c>, ignored if invalid.</param>
    public static Activity? BeginRequest(string name, string? parent = null)
    {
        Activity.Current = null;
        _ = ActivityContext.TryParse(parent, null, isRemote: true, out var context);
        return Source.StartActivity(name, ActivityKind.Server, context);
    }

    /// <summary>Starts a child span if a request is being traced. Background work starts no traces.</summary>
    public static Activity? BeginStep(string name) =>
        Activity.Current is { Recorded: true, IsStopped: false } ? Source.StartActivity(name) : null;
}
