using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// A permission attribute that a space sets for the directories that store files in it, as configured, including its
/// prefix sign.
/// </summary>
/// <param name="Space">The space, or empty for directories that name no space.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("space-rule")]
public sealed partial record SpaceRule([Field(1)] string Space, [Field(2)] string Key, [Field(3)] string Value);
