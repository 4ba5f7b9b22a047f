package dev.mqttdq.file;

/** The packaged systemd unit, whose sandbox hides files and devices from the service. */
public final class SystemdUnit {

    /** Only the unit sets this variable. It names the directory through which the launcher talks to the service. */
    public static final String CONTROL_DIRECTORY = "SERVICE_CONTROL_DIR";

    private SystemdUnit() {}

    public static boolean runsThisProcess() {
        return System.getenv(CONTROL_DIRECTORY) != null;
    }

    /** The instruction for adding these settings to the unit. */
    public static String dropIn(String settings) {
        return "run 'systemctl edit mqtt-dq', add " + settings
                + " under [Service], and restart; see docs/install/systemd-recipes.md#drop-ins";
    }
}
