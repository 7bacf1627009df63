using System.ComponentModel;

namespace Eos.Identity;

/// <summary>An attribute that directories inherit from a directory that they link to.</summary>
/// <param name="Link">The path of the linked directory, as written in the link.</param>
/// <param name="Key">The attribute name. An empty key only marks the link as resolved.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinkedAttribute(string Link, string Key, string Value);
