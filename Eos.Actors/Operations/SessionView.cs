using System.ComponentModel;

namespace Eos.Operations;

/// <summary>A client session as listed by <c>who</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionView(string Protocol, uint Uid, string Host, string App, string Geotag, TimeSpan Idle);
