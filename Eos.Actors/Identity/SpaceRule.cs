using System.ComponentModel;

namespace Eos.Identity;

/// <summary>
/// A permission attribute that a space sets for the directories that store files in it, as configured, including its
/// prefix sign.
/// </summary>
/// <param name="Space">The space, or empty for directories that name no space.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SpaceRule(string Space, string Key, string Value);
