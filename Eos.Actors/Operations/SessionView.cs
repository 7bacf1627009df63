using System.ComponentModel;

namespace Eos.Operations;

/// <summary>One caller as `who` shows it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionView(string Protocol, uint Uid, string Host, string App, string Geotag, TimeSpan Idle);
