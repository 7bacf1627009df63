using System.ComponentModel;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>An attribute that directories inherit from a directory that they link to.</summary>
/// <param name="Link">The path of the linked directory, as written in the link.</param>
/// <param name="Key">The attribute name. An empty key only marks the link as resolved.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("linked-attribute")]
public sealed partial record LinkedAttribute(
    [Field(1)] string Link,
    [Field(2)] string Key,
    [Field(3, As = nameof(LinkedAttribute.ValueField))] string Value
)
{
    private static void ValueField(FieldWriter w, int field, string value) => w.Text(field, value);

    private static string ValueField(FieldReader r, int field) => r.SharedText(field);
}
