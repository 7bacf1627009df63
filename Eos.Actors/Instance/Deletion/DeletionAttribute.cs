using System.Reflection;

namespace Eos.Instance;

/// <summary>The evidence that automatic deletion relies on, which determines the pauses that stop it.</summary>
internal enum DeletionKind
{
    /// <summary>Relies on the metadata and the clock, so every pause stops it.</summary>
    Expiry,

    /// <summary>Relies on the metadata alone, which cannot prove after a restore that data is unused.</summary>
    Cleanup,

    /// <summary>Destroys no data, or checks each destructive step itself, so no pause stops it.</summary>
    Exempt,
}

/// <summary>
/// Declares why a service may run during some pauses of automatic deletion. Every pause stops a service without it.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class DeletionAttribute(DeletionKind kind, string reason) : Attribute
{
    public DeletionKind Kind => kind;

    public string Reason => reason;

    public static DeletionKind KindOf(Type service) =>
        service.GetCustomAttribute<DeletionAttribute>()?.Kind ?? DeletionKind.Expiry;
}
